/** The rules of scheduled jobs that the node's timers share with the Spring starter. */
package io.sinkron.service.job;

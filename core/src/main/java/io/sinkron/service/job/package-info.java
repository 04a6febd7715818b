/** The rules and the recording of scheduled jobs, which the node's timers share with Sinkron's Spring Boot starter. */
package io.sinkron.service.job;

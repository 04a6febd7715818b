/** The services' timing and races, each as one exact story at an {@code InterceptedNode}. */
package io.sinkron.transport.inmemory.service;

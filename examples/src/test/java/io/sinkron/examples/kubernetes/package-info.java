/** Tests of the Helm chart and the manifests, both as text and on a real Kubernetes. */
package io.sinkron.examples.kubernetes;

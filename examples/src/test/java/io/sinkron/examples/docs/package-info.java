/** Tests of the documentation's examples. */
package io.sinkron.examples.docs;

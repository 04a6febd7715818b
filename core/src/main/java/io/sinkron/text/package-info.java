/** Reads text in the encodings and with the line ends that editors and shells produce on different systems. */
@NullMarked
package io.sinkron.text;

import org.jspecify.annotations.NullMarked;

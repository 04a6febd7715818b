/**
 * Runs the annotated methods that return a {@code Mono}, a {@code Flux} or a {@code Flow}, or that suspend. This
 * package is internal, and any class here may change in any release.
 *
 * <p>Reactor, Kotlin and spring-tx are optional. {@link io.sinkron.spring.reactive.ResultKind} needs none of them, and
 * {@link io.sinkron.spring.reactive.ReactiveTransactions} checks for the libraries that it uses. Most other classes
 * need Reactor. Spring turns a coroutine into a {@code Mono} before any advice sees it, so only {@code CoroutineWatch}
 * and {@code Flows} use Kotlin's classes.
 */
@NullMarked
package io.sinkron.spring.reactive;

import org.jspecify.annotations.NullMarked;

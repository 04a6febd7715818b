package io.sinkron.service.cache;

import io.sinkron.Refusal;
import io.sinkron.cache.CoherentCache;

/** Why a {@link CoherentCache} did not do what it was asked for, where the cause isn't the cluster's but that of the user's own parts. Immutable. */
public sealed interface CacheRefusal extends Refusal {
    /**
     * The cache is used with other codecs than here, or is open in this process with other options.
     *
     * @param cache the cache's name
     * @param here what this node, or this call, says
     * @param there what the cluster, or the cache that is open already, says
     */
    record Mismatch(String cache, String here, String there) implements CacheRefusal {
        @Override
        public String code() {
            return "cache-mismatch";
        }

        @Override
        public String detail() {
            return "Cache '" + cache + "' is already in use with " + readable(there) + ", but this call uses "
                    + readable(here) + ". Use the same configuration everywhere, or another name";
        }

        /** Spells out a codec pair such as {@code keys=utf8 values=long}, which may be part of a map of options. */
        private static String readable(String options) {
            return options.replaceFirst("^\\{(.*)}$", "$1")
                    .replaceFirst("(?:codecs=)?keys=(\\S+) values=", "the key codec $1 and the value codec ");
        }
    }

    /**
     * A codec failed.
     *
     * @param cache the cache's name
     * @param codec its id
     * @param part {@code key} or {@code value}
     * @param key the key, as text
     * @param reason what the codec threw
     */
    record CodecFailed(String cache, String codec, String part, String key, String reason) implements CacheRefusal {
        @Override
        public String code() {
            return "codec-failed";
        }

        @Override
        public String detail() {
            return "The codec '" + codec + "' of the cache '" + cache + "' failed on the " + part + " of the key " + key
                    + ": " + reason;
        }
    }

    /**
     * The loader failed, or took too long.
     *
     * @param cache the cache's name
     * @param key the key, as text
     * @param reason what the loader threw, or how long it took
     */
    record LoadFailed(String cache, String key, String reason) implements CacheRefusal {
        @Override
        public String code() {
            return "load-failed";
        }

        @Override
        public String detail() {
            return "Loading the key " + key + " of the cache '" + cache + "' failed: " + reason;
        }

        @Override
        public boolean isRetryable() {
            return true;
        }
    }

    /**
     * The writer failed, or took too long. Whether the user's store has the write is unknown.
     *
     * @param cache the cache's name
     * @param key the key, as text
     * @param version of the write
     * @param reason what the writer threw, or how long it took
     */
    record WriterFailed(String cache, String key, long version, String reason) implements CacheRefusal {
        @Override
        public String code() {
            return "writer-failed";
        }

        @Override
        public String detail() {
            return "Writing version " + version + " of the key " + key + " of the cache '" + cache
                    + "' to its store failed: " + reason
                    + "; the cache does not keep the value";
        }

        @Override
        public Effect effect() {
            return Effect.UNKNOWN;
        }

        @Override
        public boolean isRetryable() {
            return true;
        }
    }

    /**
     * The cache was closed at this node.
     *
     * @param cache the cache's name
     */
    record Closed(String cache) implements CacheRefusal {
        @Override
        public String code() {
            return "cache-closed";
        }

        @Override
        public String detail() {
            return "The cache '" + cache + "' is closed at this node";
        }
    }
}

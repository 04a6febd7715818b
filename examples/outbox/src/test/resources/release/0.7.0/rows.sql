INSERT INTO sinkron_outbox (message_key, queue, body) VALUES ('0b0e7c1e-5d0a-4c58-9a41-3f2b6c7d8e90', ':queue', 'plain');
INSERT INTO sinkron_outbox (queue, message_group, deduplication_id, headers, body, ttl_millis, resend_token)
VALUES (':queue', '7', 'paid-7', 'a+b=%C3%BC&idempotency-key=paid%2F7', 'resent', 3600000, 'token');

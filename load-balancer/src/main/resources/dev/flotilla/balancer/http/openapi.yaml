openapi: 3.0.3
info:
  title: Flotilla
  version: "1"
  license: {name: Apache-2.0}
  description: |
    A sharded, linearizable key-value database. A write answered with success is on the disks of a majority of its
    group. Every error has an outcome: `not_applied` had no effect and never will, `unknown` may or may not take effect.
    Operations on one key are linearizable, unless a read names a weaker consistency. Transactions span any keys.

    A request with `X-Client-Id` and `X-Request-Seq` can be repeated through any balancer: it takes effect once and gets
    one answer.

    Any path answers 400, 408, 414, 417 and 431 to a malformed, slow or oversized request, 415 to a body with a
    `Content-Encoding`, 403 to a change sent by a page of another site, and 421 to a public host name that
    `balancer.host-names` does not list.

    With access enabled, all but the health probes and the dashboard's files answer 401 to a request without a valid
    token, and 403 to a user who lacks a right.
security: [{}, {token: []}]
paths:
  /request:
    post:
      summary: Sets, gets or deletes a key by a form
      operationId: sendForm
      tags: [Keys]
      description: |
        The field `request` is `SET|key|value`, `GET|key|` or `DELETE|key|`, split at its first two bars; the field
        `key` repeats the key. Keys and values are UTF-8 text, up to 4 KiB and 4 MiB in a new cluster.
      parameters: &call
        - {$ref: "#/components/parameters/ClientId"}
        - {$ref: "#/components/parameters/RequestSeq"}
        - {$ref: "#/components/parameters/AckedBelow"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema:
              title: Form
              type: object
              required: [key, request]
              properties:
                key: {type: string}
                request: {type: string, example: "SET|mykey|myvalue"}
      responses:
        "200":
          description: |
            Done. `response` is empty for SET and DELETE, `1|value` for a GET that found the key and `0|` for one that
            did not. A value that is not UTF-8 text contains replacement characters.
          headers: &origin
            X-Flotilla-Group: {schema: {type: string}, description: "The group's name, or `none` when none was asked."}
            X-Flotilla-Term: {schema: {type: integer, format: int64}}
            X-Flotilla-Revision: {schema: {type: integer, format: int64}, description: "Of the key; 0 when absent or not known."}
          content: {application/json: {schema: {$ref: "#/components/schemas/FormAnswer"}}}
        "400":
          description: "A field is missing, the verb is unknown, or the keys differ or are empty."
          headers: *origin
          content: &formErrorContent {application/json: {schema: {$ref: "#/components/schemas/FormError"}}}
        "409": {description: "SESSION_EXPIRED: the retry came too late to tell whether the command took effect. WRONG_TYPE: a GET of a Redis collection.", headers: *origin, content: *formErrorContent}
        "413": {description: "TOO_LARGE.", headers: *origin, content: *formErrorContent}
        "429": {description: "OVERLOADED. Retry-After says when to try again.", headers: *origin, content: *formErrorContent}
        "503": {description: "NO_LEADER, WRONG_SHARD, SLOT_MOVING, KEY_LOCKED or UNAVAILABLE. Retry-After says when to try again.", headers: *origin, content: *formErrorContent}
        "504": {description: "TIMEOUT.", headers: *origin, content: *formErrorContent}
        "507": {description: "QUOTA_EXCEEDED.", headers: *origin, content: *formErrorContent}
        default: {description: "INTERNAL.", headers: *origin, content: *formErrorContent}
  /v1/kv/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: |
          Any bytes, percent-encoded where a path requires it. Slashes need no encoding; the path is not normalized.
        schema: {type: string}
    put:
      summary: Sets a key to the bytes of the body
      operationId: setKey
      tags: [Keys]
      parameters:
        - {$ref: "#/components/parameters/ClientId"}
        - {$ref: "#/components/parameters/RequestSeq"}
        - {$ref: "#/components/parameters/AckedBelow"}
        - {$ref: "#/components/parameters/Timeout"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - name: ttl
          in: query
          description: "Time to live: a duration such as `500ms`, `1h30m` or `7d`. Default: until deleted."
          schema: {type: string, example: "30s"}
      requestBody:
        required: true
        content: {application/octet-stream: {schema: {type: string, format: binary}}}
      responses:
        "200":
          description: The key existed and has the new value.
          headers: &originAndTag
            X-Flotilla-Group: {schema: {type: string}}
            X-Flotilla-Term: {schema: {type: integer, format: int64}}
            X-Flotilla-Revision: {schema: {type: integer, format: int64}}
            ETag: {schema: {type: string}, description: The key's revision in quotes.}
        "201": {description: The key is new., headers: *originAndTag}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/SessionExpired"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        "507": {$ref: "#/components/responses/QuotaFull"}
        default: {$ref: "#/components/responses/Internal"}
    post:
      summary: Adds to a counter, or gives a key a new time to live
      operationId: addToOrTouchKey
      tags: [Keys]
      description: |
        Either `add` or `touch` is required.

        A counter is a whole number of 64 bits in decimal, so a GET shows it. An absent key counts from 0. Nothing
        happens when the sum would be outside the bounds or 64 bits.

        `touch` leaves the value and the revision as they are. `include=value` answers the value, if it has 16 KiB or
        less; a larger one is refused with TOO_LARGE, and nothing happens.
      parameters:
        - {$ref: "#/components/parameters/ClientId"}
        - {$ref: "#/components/parameters/RequestSeq"}
        - {$ref: "#/components/parameters/AckedBelow"}
        - {$ref: "#/components/parameters/Timeout"}
        - {name: add, in: query, description: May be negative., schema: {type: integer, format: int64}}
        - {name: min, in: query, description: Minimum sum allowed., schema: {type: integer, format: int64}}
        - {name: max, in: query, description: Maximum sum allowed., schema: {type: integer, format: int64}}
        - name: ttl
          in: query
          description: "Time to live of a new counter. An existing one keeps its own."
          schema: {type: string, example: "30s"}
        - {name: touch, in: query, description: The new time to live., schema: {type: string, example: "30s"}}
        - &returnValue
          name: include
          in: query
          description: "`value`: the response has the value. Only for `touch` and DELETE."
          schema: {$ref: "#/components/schemas/Included"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The key existed; the body is the sum, or the value.
          headers: &counted
            X-Flotilla-Group: {schema: {type: string}}
            X-Flotilla-Term: {schema: {type: integer, format: int64}}
            X-Flotilla-Revision: {schema: {type: integer, format: int64}}
            ETag: {schema: {type: string}, description: The key's revision in quotes.}
            X-Flotilla-Expires-In: &timeLeft {schema: {type: string}, description: "The time that the key has left, if the request has a TTL."}
          content: &sumOrValue
            text/plain: {schema: {type: string, example: "42"}}
            application/octet-stream: {schema: {type: string, format: binary}}
        "201": {description: The key is new; the body is the sum., headers: *counted, content: *sumOrValue}
        "204": {description: Touched., headers: *originAndTag}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/NotANumber"}
        "412": {$ref: "#/components/responses/OutOfBounds"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        "507": {$ref: "#/components/responses/QuotaFull"}
        default: {$ref: "#/components/responses/Internal"}
    get:
      summary: Reads a key
      operationId: getKey
      tags: [Keys]
      parameters: &read
        - {$ref: "#/components/parameters/Timeout"}
        - name: consistency
          in: query
          description: |
            `linearizable`: sees every write answered before. `lease`: the same by the leader's lease, if leases are
            switched on. `stale`: the state of any replica.
          schema: {$ref: "#/components/schemas/Consistency"}
        - {$ref: "#/components/parameters/IfMatch"}
        - name: If-None-Match
          in: header
          description: "ETags, or `*`. The value is sent only if the key's revision is not among them."
          schema: {type: string}
      responses:
        "200":
          description: The value.
          headers:
            X-Flotilla-Group: {schema: {type: string}}
            X-Flotilla-Term: {schema: {type: integer, format: int64}}
            X-Flotilla-Revision: {schema: {type: integer, format: int64}}
            ETag: {schema: {type: string}, description: The key's revision in quotes.}
            X-Flotilla-Change-Revision: {schema: {type: integer, format: int64}, description: "For `if_change_revision` in a transaction. A touch raises it too."}
            X-Flotilla-Expires-In: {schema: {type: string}, description: "Such as `29500ms`; only for a key with a TTL."}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        "304": {description: "`If-None-Match` names the key's revision.", headers: *originAndTag}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/WrongType"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
    head:
      summary: The headers of GET, without the value
      operationId: headKey
      tags: [Keys]
      parameters: *read
      responses:
        "200": {description: The key exists., headers: *originAndTag}
        "304": {description: As for GET.}
        "400": {description: As for GET.}
        "404": {description: The key is absent.}
        "409": {description: As for GET.}
        "412": {description: As for GET.}
        "413": {description: As for GET.}
        "429": {description: As for GET.}
        "503": {description: As for GET.}
        "504": {description: As for GET.}
        default: {description: As for GET.}
    delete:
      summary: Deletes a key
      operationId: deleteKey
      tags: [Keys]
      parameters:
        - {$ref: "#/components/parameters/ClientId"}
        - {$ref: "#/components/parameters/RequestSeq"}
        - {$ref: "#/components/parameters/AckedBelow"}
        - {$ref: "#/components/parameters/Timeout"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - *returnValue
      responses:
        "200":
          description: Deleted; the body is the last value.
          headers: *origin
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        "204": {description: Deleted., headers: *origin}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/WrongTypeOrExpired"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/kv:
    get:
      summary: Lists keys
      operationId: listKeys
      tags: [Keys]
      description: |
        In the order of their bytes, over all groups. A key that exists during the whole listing appears exactly once;
        the pages are not a snapshot. A page may hold fewer keys than `limit`. The last page has a null `cursor`. Repeat
        the other parameters with the cursor.
      parameters:
        - {name: prefix, in: query, schema: {type: string}}
        - {name: start, in: query, description: The first key., schema: {type: string}}
        - {name: end, in: query, description: The first key that is not listed any more., schema: {type: string}}
        - {name: values, in: query, description: "Whether to list values, except those over 64 KiB.", schema: {type: boolean, default: false}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: cursor, in: query, description: From the previous page., schema: {type: string}}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: Some keys.
          content:
            application/json:
              schema:
                title: KeyList
                type: object
                required: [keys, cursor]
                properties:
                  keys:
                    type: array
                    items:
                      title: ListedKey
                      type: object
                      required: [revision, size]
                      properties:
                        key: {type: string, description: If it is UTF-8 text.}
                        key_base64: {type: string, description: Otherwise.}
                        revision: {type: integer, format: int64}
                        size: {type: integer, description: Bytes of the value; 0 for a collection.}
                        bytes: {type: integer, format: int64, description: "Only for a Redis collection: the bytes of its name and its parts, as `/api/sizes` counts them."}
                        type: {type: string, description: "Only for a Redis collection, which has no value here: `hash`, `list`, `set`, `zset` or `stream`."}
                        expires_at_millis: {type: integer, format: int64, description: "On the group's clock; only for a key with a TTL."}
                        value: {type: string, description: If it is UTF-8 text.}
                        value_base64: {type: string, description: Otherwise.}
                  cursor: {type: string, nullable: true}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
    delete:
      summary: Deletes the keys with a prefix
      operationId: deleteKeys
      tags: [Keys]
      description: |
        It lists and deletes up to 1,000 keys at a time, until none is left or the caller disconnects. It is not a
        transaction: a key that is written meanwhile may stay. After an error with the outcome `unknown`, some keys may
        be gone; repeat the request to delete the rest. The timeout applies to each step.
      parameters:
        - {name: prefix, in: query, description: "Not empty. Required unless `all` is true.", schema: {type: string}}
        - {name: all, in: query, description: "Deletes every key, instead of those with a prefix.", schema: {type: boolean, default: false}}
        - {name: limit, in: query, description: "Takes one step of at most this many keys, and returns a cursor. Needs the right to read the prefix too.", schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: cursor, in: query, description: From the previous step., schema: {type: string}}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The keys are deleted.
          content:
            application/json:
              schema:
                title: DeletedKeys
                type: object
                required: [deleted, cursor]
                properties:
                  deleted: {type: integer, format: int64, description: How many keys this request deleted.}
                  cursor: {type: string, nullable: true, description: Null when no step is left.}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/kv:watch:
    get:
      summary: Follows the changes of a key or prefix
      operationId: watchKeys
      description: |
        Server-sent events. `changes` has the changes of some keys since the last event, in the order of each key:
        `{"changes":[{"type":"put","key":"a","revision":5,"value":"1"},{"type":"delete","key":"b","revision":6}]}`. An
        expired key is deleted too. Keys and values that are not UTF-8 come as `key_base64` and `value_base64`.
        The change of a Redis collection has no value, but a `value_type` such as `hash`.

        `position` has no changes, `{"changes":[]}`, and only a newer id. The first one says that the watch has begun.

        A client that reconnects with `Last-Event-ID`, as browsers do, misses nothing and gets nothing twice, with any
        balancer. After a long time the changes are no longer known: then `missed` comes, as it does for an id that is ahead of
        the cluster. List the keys again after
        it, and ignore changes whose revision is smaller than the one listed. An expiry carries the revision of the
        value that expired.
      parameters:
        - {name: key, in: query, description: This key only., schema: {type: string}}
        - {name: prefix, in: query, description: "All keys that begin with it. Default: all keys.", schema: {type: string}}
        - {name: after, in: query, description: "The same as Last-Event-ID; the header takes precedence.", schema: {type: string}}
        - {name: Last-Event-ID, in: header, description: "The id of the last event. Default: only what happens from now on.", schema: {type: string}}
      responses:
        "200": {description: The changes., content: {text/event-stream: {schema: {type: string}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/kv:batch:
    post:
      summary: Carries out up to 1,000 independent operations
      operationId: runBatch
      tags: [Keys]
      description: |
        At the same time and in no order; each is answered in its place with the status it would have had alone. A batch
        with an invalid operation is refused as a whole. With `X-Client-Id` the operations take the numbers from
        `X-Request-Seq` on, one each. For all or nothing, use `/v1/kv:txn`.
      parameters: *call
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: Batch
              type: object
              required: [ops]
              additionalProperties: false
              properties:
                ops:
                  type: array
                  maxItems: 1000
                  items:
                    title: BatchOperation
                    type: object
                    required: [op]
                    additionalProperties: false
                    properties:
                      op: {type: string, enum: [get, put, delete, add, touch]}
                      key: {type: string, description: UTF-8 text.}
                      key_base64: {type: string, description: Any bytes.}
                      value: {type: string, description: UTF-8 text.}
                      value_base64: {type: string, description: Any bytes.}
                      ttl: {type: string}
                      if_revision: {type: integer, format: int64}
                      if_absent: {type: boolean}
                      if_present: {type: boolean}
                      delta: {type: integer, format: int64, description: For add.}
                      min: {type: integer, format: int64, description: For add.}
                      max: {type: integer, format: int64, description: For add.}
                      return_value: {type: boolean, description: For delete and touch.}
      responses:
        "200":
          description: An answer for each operation, in their order.
          content:
            application/json:
              schema:
                title: BatchResults
                type: object
                required: [results]
                properties:
                  results:
                    type: array
                    items:
                      title: BatchResult
                      type: object
                      required: [status, outcome, group]
                      properties:
                        status: {type: integer, description: As of the single operation.}
                        outcome: {$ref: "#/components/schemas/Outcome"}
                        group: {type: string}
                        revision: {type: integer, format: int64}
                        change_revision: {type: integer, format: int64, description: After a get that found its key.}
                        sum: {type: integer, format: int64, description: After an add.}
                        expires_in_millis: {type: integer, format: int64, description: "The time that the key has left, where the single operation has `X-Flotilla-Expires-In`."}
                        value: {type: string, description: If it is UTF-8 text.}
                        value_base64: {type: string, description: Otherwise.}
                        code: {type: string}
                        retryable: {type: boolean}
                        detail: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/kv:txn:
    post:
      summary: Carries out up to 1,000 operations as one transaction
      operationId: runTransaction
      tags: [Keys]
      description: |
        The operations run in order at one instant, and each sees the writes before it. If one fails, none has an
        effect, and the error's field `op` names it. One `X-Request-Seq` numbers the whole transaction.

        It has up to 4.5 MiB of keys and values. It returns up to 16 KiB of values if it writes, and otherwise up to 4.5 MiB.
        An operation has one condition at most; `check` has nothing else. A transaction is always linearizable, so
        any other `consistency` is refused.
      parameters: *call
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: Txn
              type: object
              required: [ops]
              additionalProperties: false
              properties:
                ops:
                  type: array
                  maxItems: 1000
                  items:
                    title: TxnOperation
                    type: object
                    required: [op]
                    additionalProperties: false
                    properties:
                      op: {type: string, enum: [get, put, delete, add, touch, check]}
                      key: {type: string, description: UTF-8 text.}
                      key_base64: {type: string, description: Any bytes.}
                      value: {type: string, description: UTF-8 text.}
                      value_base64: {type: string, description: Any bytes.}
                      ttl: {type: string, description: "For put, add and touch."}
                      keep_ttl: {type: boolean, description: "For put. A present key keeps its expiry; `ttl` applies to a new one."}
                      if_change_revision: {type: integer, format: int64, description: For every operation. 0 means that the key is absent.}
                      if_revision: {type: integer, format: int64, description: Not for get and add.}
                      if_absent: {type: boolean, description: For put and check.}
                      if_present: {type: boolean, description: Not for get and add.}
                      delta: {type: integer, format: int64, description: For add.}
                      min: {type: integer, format: int64, description: For add.}
                      max: {type: integer, format: int64, description: For add.}
                      return_value: {type: boolean, description: For delete and touch.}
      responses:
        "200":
          description: All operations took effect. Their results are in their order.
          headers: *origin
          content:
            application/json:
              schema:
                title: TxnResults
                type: object
                required: [results]
                properties:
                  results:
                    type: array
                    items:
                      title: TxnResult
                      type: object
                      required: [status]
                      properties:
                        status: {type: integer, description: "As of the single operation: 404 for an absent key, which is no failure. 200 for check."}
                        revision: {type: integer, format: int64}
                        change_revision: {type: integer, format: int64, description: "After a get. A touch raises it too; 0 for an absent key."}
                        sum: {type: integer, format: int64, description: After an add.}
                        expires_in: {type: string, description: "After a get of a key with a TTL, such as `29500ms`."}
                        value: {type: string, description: If it is UTF-8 text.}
                        value_base64: {type: string, description: Otherwise.}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/NotANumber"}
        "412": {description: "PRECONDITION_FAILED or OUT_OF_BOUNDS; no operation had an effect.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "413": {description: "TOO_LARGE: a key, a value, the transaction or its answer exceeds a limit.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {description: "A group cannot serve now, other transactions held a key until the deadline (KEY_LOCKED), or an upgrade is not finalized.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "504": {description: "No answer in time. All of it took effect or none.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "507": {$ref: "#/components/responses/QuotaFull"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/exchange:
    post:
      summary: Carries out the calls of a Java client that goes through balancers
      operationId: exchangeCalls
      tags: [Keys]
      description: |
        The body is one `flotilla.exchange.v1.ExchangeHeader` and 1 to 128 `Call` messages in protobuf, each after its
        length. Each call needs the rights that it would need alone.
      requestBody:
        required: true
        content: {application/x-protobuf: {schema: {type: string, format: binary}}}
      responses:
        "200":
          description: An `Answer` for each call, in the order in which they end.
          content: {application/x-protobuf: {schema: {type: string, format: binary}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {description: The header names another cluster., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {description: The body is not application/x-protobuf., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "429": {$ref: "#/components/responses/Overloaded"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/layout:
    get:
      summary: What a Java client learns before its first request
      operationId: getLayout
      tags: [Cluster]
      description: |
        The message `flotilla.client.v1.ClusterLayout` in protobuf: groups, their members and which group owns which
        slot.
      responses:
        "200":
          description: The cluster's layout.
          content: {application/x-protobuf: {schema: {type: string, format: binary}}}
  /livez:
    get:
      summary: Whether the process runs
      operationId: isAlive
      tags: [Cluster]
      responses:
        "200": {description: It runs.}
  /reachz:
    get:
      summary: Whether the balancer reaches any node
      operationId: reachesCluster
      tags: [Cluster]
      responses:
        "200":
          description: A node answers. Groups may still lack a leader.
          content: &reach
            application/json:
              schema:
                title: Reach
                type: object
                required: [reaches]
                properties:
                  reaches: {type: boolean}
                  minority: {type: boolean, description: Present if no group's majority answers.}
        "503": {description: "No node answers, so a proxy should choose another balancer.", content: *reach}
  /readyz:
    get:
      summary: Whether every group has a leader that answers
      operationId: isReady
      tags: [Cluster]
      responses:
        "200":
          description: Every group has a leader that answers, and the balancer knows the users and the level of the cluster.
          content: &ready
            application/json:
              schema:
                title: Readiness
                type: object
                required: [ready, groups, lacking]
                properties:
                  ready: {type: boolean}
                  groups:
                    type: array
                    items:
                      title: GroupReadiness
                      type: object
                      properties: {group: {type: string}, ready: {type: boolean}}
                  lacking: {type: array, items: {type: string}, description: Names of the groups without one.}
                  causes: {type: array, items: {type: string}, description: "What is wrong and what to do, as in `g1: 1 of 3 voters answers; start n2 or n4`."}
        "503": {description: Some groups have none., content: *ready}
  /api/status:
    get:
      summary: Groups, leaders, members
      operationId: getStatus
      tags: [Cluster]
      responses:
        "200":
          description: |
            The cluster as this balancer knows it. `leader` of a group is the gRPC address of a leader that has just
            answered, or null. A cluster of one group of the kind `kv` also has `leader` (the node's name), `clusterSize` and `nodes` at
            the top.
          content:
            application/json:
              schema:
                title: ClusterStatus
                type: object
                required: [clusterId, ringEpoch, slots, groups]
                properties:
                  clusterId: {type: string}
                  ringEpoch: {type: integer, format: int64}
                  slots: {type: integer}
                  leader: {type: string, nullable: true}
                  clusterSize: {type: integer}
                  progress: {$ref: "#/components/schemas/Progress"}
                  spareNodes: {type: array, items: {type: string}, description: "Nodes that answer and have no replica. Like `progress`, `state` and `wantedSlots`, it is absent until the balancer has read `meta`."}
                  sites: {$ref: "#/components/schemas/Sites"}
                  roundTrips: {$ref: "#/components/schemas/RoundTrips"}
                  restorableAgeMillis: {type: integer, format: int64, description: Of the newest point that the worst backup target can restore; absent without one.}
                  balancers:
                    type: array
                    description: Below level 7, only the balancer that answers. The address of a closed port is empty.
                    items:
                      title: Balancer
                      type: object
                      properties:
                        name: {type: string}
                        state: {type: string, enum: [up, down, stopped]}
                        sinceMillis: {type: integer, format: int64, description: When the state began; 0 if that is unknown.}
                        version: {type: string}
                        http: {type: string}
                        etcd: {type: string}
                        redis: {type: string}
                        redisSentinel: {type: string}
                        masters: {type: array, items: {type: string}, description: The Sentinel master names that point to this balancer.}
                  staleReadsMillis: {type: integer, format: int64, description: How old a read may be at this balancer's port `balancer.redis-stale`; absent if that is closed.}
                  backupTargets:
                    type: array
                    items:
                      title: BackupTarget
                      type: object
                      properties:
                        name: {type: string}
                        continuous: {type: boolean, description: Whether `flotilla backup run` should be writing to it.}
                        ageKnown: {type: boolean, description: False if no node that answers has the time of `meta`.}
                        restorableAgeMillis: {type: integer, format: int64, nullable: true, description: Null without a restorable point.}
                        limitMillis: {type: integer, format: int64, nullable: true, description: The age at which it is late; null if no further backup is expected.}
                        late: {type: boolean}
                  hotSlots:
                    type: array
                    description: Slots that take a fifth or more of a busy group's requests, the busiest first.
                    items:
                      title: HotSlot
                      type: object
                      properties:
                        group: {type: string}
                        slot: {type: integer}
                        share: {type: number, description: "Of the group's requests for keys, from 0 to 1."}
                        requestsPerSecond: {type: integer, format: int64, description: To the slot. An estimate.}
                  quotas: {type: array, items: {$ref: "#/components/schemas/QuotaStatus"}}
                  locks:
                    type: array
                    description: The groups with unfinished transactions, that with the oldest lock first.
                    items:
                      title: GroupLocks
                      type: object
                      properties:
                        group: {type: string}
                        locks: {type: integer, format: int64, description: Keys that transactions have locked.}
                        decisions: {type: integer, format: int64, description: Committed transactions whose locks in other groups may still be there.}
                        oldestLockMillis: {type: integer, format: int64, description: The age of the oldest lock; 0 without one.}
                  findings:
                    type: array
                    description: What is wrong and what to do, the most severe first. Empty when all is well.
                    items:
                      title: Finding
                      type: object
                      properties:
                        severity: {type: string, enum: [warn, bad]}
                        text: {type: string}
                        cause: {type: string}
                        subjects: {type: array, items: {type: string}}
                        groups: {type: array, items: {type: string}}
                        commands: {type: array, items: {type: string}}
                        runbook: {type: string, description: Section of docs/operate/runbook.md.}
                        since: {type: integer, format: int64, nullable: true, description: Milliseconds since 1970.}
                  nodes: {type: array, items: {$ref: "#/components/schemas/Member"}}
                  groups:
                    type: array
                    items:
                      title: GroupStatus
                      type: object
                      properties:
                        id: {type: integer}
                        name: {type: string}
                        leader: {type: string, nullable: true}
                        leaderNode: {type: string, nullable: true}
                        term: {type: integer, format: int64}
                        size: {type: integer, description: Members.}
                        state: {type: string, enum: [founding, active, draining]}
                        wantedSlots: {type: integer, description: What it owns once all moves are done.}
                        slots: {type: integer}
                        kind: {type: string, enum: [kv, mvcc], description: "`kv` owns slots, `mvcc` is one ordered keyspace."}
                        members: {type: array, items: {$ref: "#/components/schemas/Member"}}
  /api/write:
    post:
      summary: Append a record
      operationId: appendRecord
      tags: [Keys]
      description: |
        Records are numbered from 1, one by one over all callers. Record N is the key `records/N`, with N in twenty
        digits. No number is used twice, also after its record was deleted: the key `records.last` holds the last one.
        After an answer with the outcome `unknown` a number may have no record. Each append waits for the previous one;
        for more than some hundred a second use keys of your own.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: NewRecord
              type: object
              required: [data]
              properties: {data: {type: string}, source: {type: string}}
      responses:
        "200":
          description: The record is on the disks of a majority.
          content:
            application/json:
              schema:
                title: AppendedRecord
                type: object
                required: [success, entryId, leader]
                properties:
                  success: {type: boolean}
                  entryId: {type: integer, format: int64}
                  leader: {type: string, nullable: true, description: Leader of the group that holds the record.}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/SessionExpired"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        "507": {$ref: "#/components/responses/QuotaFull"}
        default: {$ref: "#/components/responses/Internal"}
  /api/health:
    post:
      summary: Commit an entry in every group and say how long it took
      operationId: checkHealth
      tags: [Cluster]
      responses:
        "200":
          description: Every group committed an entry.
          content: &health
            application/json:
              schema:
                title: HealthCheck
                type: object
                required: [groups, healthy]
                properties:
                  healthy: {type: boolean}
                  groups:
                    type: array
                    items:
                      title: GroupHealth
                      type: object
                      properties:
                        group: {type: string}
                        ok: {type: boolean}
                        leader: {type: string, nullable: true}
                        term: {type: integer, format: int64}
                        micros: {type: integer, format: int64}
                        message: {type: string, nullable: true}
        "503": {description: Some groups did not., content: *health}
        "429": {$ref: "#/components/responses/Overloaded"}
  /api/ring:
    get:
      summary: Which group owns which slots
      operationId: getRing
      tags: [Cluster]
      responses:
        "200":
          description: Runs of consecutive slots from slot 0, each as [number of slots, id of the group].
          content:
            application/json:
              schema:
                title: Ring
                type: object
                properties:
                  epoch: {type: integer, format: int64}
                  slots: {type: integer}
                  groups: {type: array, items: {title: RingGroup, type: object, properties: {id: {type: integer}, name: {type: string}}}}
                  runs: {type: array, items: {type: array, items: {type: integer}}}
  /api/locate:
    get:
      summary: Where a key lives
      operationId: locateKey
      tags: [Cluster]
      parameters:
        - {name: key, in: query, required: true, schema: {type: string}}
      responses:
        "200":
          description: Its slot, group, leader and members.
          content:
            application/json:
              schema:
                title: KeyLocation
                type: object
                properties:
                  key: {type: string}
                  slot: {type: integer}
                  group: {type: string}
                  leader: {type: string, nullable: true}
                  members: {type: array, items: {type: string}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
  /api/step-down:
    post:
      summary: Transfer a group's leadership to its most up-to-date follower
      operationId: transferLeadership
      tags: [Cluster]
      requestBody:
        required: true
        content:
          application/json: {schema: {title: TransferRequest, type: object, required: [group], properties: {group: {type: string}}}}
      responses:
        "200":
          description: Another node leads.
          content: &stepped
            application/json:
              schema:
                title: Transfer
                type: object
                properties:
                  group: {type: string}
                  done: {type: boolean}
                  leader: {type: string, nullable: true}
                  message: {type: string}
        "503": {description: "No transfer, or none in time.", content: *stepped}
        "400": {$ref: "#/components/responses/BadRequest"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {description: There is no such group., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "409": {description: The group has no leader., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
  /api/chaos:
    post:
      summary: Inject a fault into a local node
      operationId: injectFault
      tags: [Cluster]
      description: Only with `flotilla up --processes --enable-chaos`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: Fault
              type: object
              required: [action, node]
              properties:
                action: {type: string, enum: [kill, pause, resume, restart, partition, heal]}
                node: {type: string}
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                title: InjectedFault
                type: object
                properties: {node: {type: string}, action: {type: string}, message: {type: string}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {description: Not enabled., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "409": {description: Not possible in the node's present state., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
  /api/groups:
    get:
      summary: Groups, nodes and the progress of changes
      operationId: listGroups
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Overview"}
        default: {$ref: "#/components/responses/NoLeader"}
    post:
      summary: Add a group, or keep one that is being removed
      operationId: addGroup
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: NewGroup
              type: object
              required: [name]
              properties:
                name: {type: string}
                kind: {type: string, enum: [kv, mvcc], default: kv}
                weight: {type: integer, description: "The group's share of the ring, relative to the others. Absent or 0: 1 for a new group."}
                nodes: {type: array, items: {type: string}, description: "Its first members. Absent or empty: the least loaded nodes."}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/groups/{name}:
    delete:
      summary: Move a group's slots to the others, then remove it
      operationId: removeGroup
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
        - {name: delete-data, in: query, description: "Required for a group of the kind `mvcc`, whose keys cannot move.", schema: {type: boolean, default: false}}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/groups/{name}/weight:
    put:
      summary: Change a group's share of the ring
      operationId: setGroupWeight
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
      requestBody:
        required: true
        content:
          application/json: {schema: {title: GroupWeight, type: object, required: [weight], properties: {weight: {type: integer, minimum: 1}}}}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/nodes:
    get:
      summary: The same document as /api/groups
      operationId: listNodes
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Overview"}
        default: {$ref: "#/components/responses/NoLeader"}
  /api/nodes/{name}:
    delete:
      summary: Move a node's replicas to other nodes, then remove it
      operationId: removeNode
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/nodes/{name}/resume:
    post:
      summary: End a node's pause, or keep a node that is being removed
      operationId: resumeNode
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/nodes/{name}/pause:
    post:
      summary: Move a node's leaderships, and keep its replicas while it is away
      operationId: pauseNode
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/balancers/{name}:
    delete:
      summary: Forget a balancer that no longer runs
      operationId: removeBalancer
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
      responses:
        "200":
          description: The balancer is no longer reported. It registers again if it starts.
          content:
            application/json:
              schema:
                type: object
                required: [summary]
                properties:
                  summary: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/placement:
    get:
      summary: What the planner does and waits for, and its settings
      operationId: getPlacement
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        default: {$ref: "#/components/responses/NoLeader"}
    post:
      summary: Change settings of the planner
      operationId: setPlacement
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
      requestBody:
        required: true
        content:
          application/json: {schema: {title: PlacementSettings, type: object, additionalProperties: {type: string}, example: {dead-after: 5m}}}
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/placement/pause:
    post:
      summary: Start no more steps, except for drains
      operationId: pausePlacement
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/placement/resume:
    post:
      summary: End the planner's pause
      operationId: resumePlacement
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/placement/pinned/{name}:
    put:
      summary: Keep a group on its nodes, except for repairs and drains
      operationId: pinGroup
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        default: {$ref: "#/components/responses/ChangeFailed"}
    delete:
      summary: Let the planner move a group's replicas again
      operationId: unpinGroup
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/quotas:
    get:
      summary: The quotas, each with its use and what it has refused or evicted
      operationId: getQuotas
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Quotas"}
        default: {$ref: "#/components/responses/NoLeader"}
    put:
      summary: Add a quota, or change the one with this prefix
      description: With `evict` or `evictVolatile`, keys beyond the limit are deleted at once, and nobody is asked.
      operationId: setQuota
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/QuotaPrefix"
        - $ref: "#/components/parameters/DryRun"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: QuotaLimit
              type: object
              required: [bytes]
              properties:
                bytes: {type: integer, format: int64, minimum: 1, description: The limit for all groups together.}
                evict: {type: boolean, default: false, description: "Deletes the keys that were unused for longest, instead of refusing writes."}
                evictVolatile: {type: boolean, default: false, description: "Like `evict`, but deletes only keys that have a TTL. Not together with `evict`."}
      responses:
        "200": {$ref: "#/components/responses/Quotas"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
    delete:
      summary: Remove a quota
      operationId: removeQuota
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/QuotaPrefix"
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Quotas"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {description: There is no quota with this prefix., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/limits:
    get:
      summary: How large a value may be
      operationId: getLimits
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Limits"}
        default: {$ref: "#/components/responses/NoLeader"}
    put:
      summary: Raise the limit of a value
      description: The answer comes once the order is stored. The limit holds when `valueBytes` shows it, and cannot fall again.
      operationId: raiseLimits
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: NewLimits
              type: object
              required: [valueBytes]
              properties:
                valueBytes: {type: integer, minimum: 1, maximum: 4194304}
      responses:
        "200": {$ref: "#/components/responses/Limits"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/access:
    get:
      summary: Users and roles
      operationId: getAccess
      responses:
        "200":
          description: All of them, without their tokens.
          content:
            application/json:
              schema:
                title: AccessTable
                type: object
                properties:
                  enabled: {type: boolean}
                  users:
                    type: array
                    items:
                      title: User
                      type: object
                      properties:
                        name: {type: string}
                        roles: {type: array, items: {type: string}}
                        tokens: {type: integer, description: How many the user has.}
                        password: {type: boolean, description: Whether the user has one.}
                        operationsPerSecond: {type: integer, description: 0 = no limit.}
                  roles:
                    type: array
                    items:
                      title: Role
                      type: object
                      properties:
                        name: {type: string}
                        level: {type: string, nullable: true}
                        read: {type: array, items: {type: string}}
                        write: {type: array, items: {type: string}}
                        denyMassDeletion: {type: boolean, description: "Whether the role's users are denied flushes, deletes by prefix and range deletes."}
    post:
      summary: Change users and roles
      operationId: changeAccess
      description: What `flotilla access` does. A new token is in the answer, and nowhere else.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: AccessChange
              type: object
              required: [action]
              properties:
                action:
                  type: string
                  enum: [enable, disable, add-user, remove-user, add-token, end-old-tokens, grant-role, revoke-role, grant, remove-role, test, deny-mass-deletion, allow-mass-deletion]
                user: {type: string}
                role: {type: string}
                read: {type: string, description: "With `grant`: opens all keys that begin like this."}
                write: {type: string, description: The same for writing.}
                level: {type: string, enum: [observe, operate, admin]}
                operations-per-second: {type: string, pattern: "^[0-9]+$"}
                key: {type: string, description: "With `test`: what may the user do with this key?"}
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                title: AccessChangeResult
                type: object
                properties: {enabled: {type: boolean}, token: {type: string, nullable: true}}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {description: Not changed., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  /api/log-in:
    get:
      summary: Who is logged in
      operationId: getLogIn
      responses:
        "200":
          description: The user and its rights.
          content:
            application/json:
              schema:
                title: CurrentUser
                type: object
                properties:
                  user: {type: string, nullable: true}
                  level: {type: string, description: "`user`, `observe`, `operate` or `admin`."}
                  readable: {type: array, items: {$ref: "#/components/schemas/KeyRange"}}
                  writable: {type: array, items: {$ref: "#/components/schemas/KeyRange"}}
    post:
      summary: Log in the dashboard
      operationId: logIn
      description: Puts the token into a cookie.
      requestBody:
        required: true
        content:
          application/json: {schema: {title: LogInRequest, type: object, required: [token], properties: {token: {type: string}}}}
      responses:
        "204": {description: Logged in.}
        "401": {description: Unknown token., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        default: {description: Not logged in., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    delete:
      summary: Log out the dashboard
      operationId: logOut
      responses:
        "204": {description: Logged out.}
  /api/sizes:
    get:
      summary: Counts keys and bytes by folder
      operationId: countSizes
      tags: [Keys]
      description: |
        It reads every key with the prefix that the caller may read, as background work, until it is done or the caller
        disconnects. A key that exists throughout is counted once, but the sums are not a snapshot. Bytes are those of names,
        values and a collection's parts, in one replica and before compression. The timeout applies to each step.
      parameters:
        - {name: prefix, in: query, schema: {type: string}}
        - {name: start, in: query, description: The first key., schema: {type: string}}
        - {name: end, in: query, description: The first key that is not counted any more., schema: {type: string}}
        - {name: depth, in: query, description: "A folder ends at this `/` or `:` after the prefix, or at a key's last one if it has fewer.", schema: {type: integer, minimum: 1, maximum: 16, default: 1}}
        - {name: limit, in: query, description: How many of the largest folders to name., schema: {type: integer, minimum: 1, maximum: 1000, default: 20}}
        - {name: largest, in: query, description: How many of the largest keys to name., schema: {type: integer, minimum: 0, maximum: 100, default: 10}}
        - {name: progress, in: query, description: "Answers with one document a line. Lines with `progress`, from 0 to 1, and the sums so far come while it counts. The last line is the result, or has an `error` with `status`, `code` and `detail`.", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The sums.
          content:
            application/json:
              schema:
                title: Sizes
                type: object
                properties:
                  prefix: {type: string, description: "A name that is not UTF-8 text comes as `prefixBase64` or `keyBase64` instead, here and below."}
                  keys: {type: integer, format: int64}
                  bytes: {type: integer, format: int64}
                  keysWithTtl: {type: integer, format: int64}
                  restricted: {type: boolean, description: "Whether the caller may read only a part of the prefix, which is all that was counted."}
                  folders:
                    type: array
                    description: The largest first.
                    items:
                      title: FolderSize
                      type: object
                      properties:
                        prefix: {type: string}
                        keys: {type: integer, format: int64}
                        bytes: {type: integer, format: int64}
                        keysWithTtl: {type: integer, format: int64}
                        exact: {type: boolean, description: "False if there were too many folders to count each, so that these sums are lower bounds."}
                  otherFolders: {$ref: "#/components/schemas/KeySum"}
                  direct: {$ref: "#/components/schemas/KeySum"}
                  largest:
                    type: array
                    items:
                      title: KeySize
                      type: object
                      properties:
                        key: {type: string}
                        type: {type: string, description: As Redis's TYPE answers it.}
                        bytes: {type: integer, format: int64}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
  /api/elements:
    get:
      summary: Elements of a Redis collection
      operationId: listElements
      tags: [Dashboard]
      description: |
        Programs read collections through the Redis port. This route gives the dashboard a page of one. A sorted set is in
        the order of its scores. Ranks shift when the collection changes.
      parameters:
        - {name: key, in: query, required: true, description: "As in `redis/0/jobs`.", schema: {type: string}}
        - {name: offset, in: query, description: The rank of the first element., schema: {type: integer, format: int64, minimum: 0, default: 0}}
        - {$ref: "#/components/parameters/PageLimit"}
      responses:
        "200":
          description: One page. It ends early after about 1 MiB.
          content:
            application/json:
              schema:
                title: ElementPage
                type: object
                properties:
                  type: {type: string, description: As Redis's TYPE answers it.}
                  size: {type: integer, format: int64, description: The number of all elements. A string is one.}
                  elements: {type: array, items: {$ref: "#/components/schemas/Element"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
  /api/keyspace/keys:
    get:
      summary: Keys of an etcd keyspace
      operationId: listKeyspaceKeys
      tags: [Dashboard]
      description: |
        Programs read these keys through etcd's API. This route gives the dashboard an overview.
      parameters:
        - {$ref: "#/components/parameters/Keyspace"}
        - {name: prefix, in: query, description: "Only keys that begin with it. The caller must be allowed to read them all.", schema: {type: string}}
        - {$ref: "#/components/parameters/PageLimit"}
        - {$ref: "#/components/parameters/PageCursor"}
      responses:
        "200":
          description: One page. It may be short or empty although more follows.
          content:
            application/json:
              schema:
                title: KeyspaceKeyPage
                type: object
                properties:
                  group: {type: string}
                  groups: {type: array, items: {type: string}, description: All etcd keyspaces.}
                  cursor: {type: string, nullable: true, description: Null on the last page.}
                  keys:
                    type: array
                    items:
                      title: KeyspaceKey
                      type: object
                      properties:
                        keyBase64: {type: string}
                        valueBase64: {type: string, description: The first 256 bytes.}
                        size: {type: integer, description: Bytes of the whole value.}
                        revision: {type: integer, format: int64, description: Of the last write.}
                        version: {type: integer, format: int64, description: Writes since the key was created.}
                        lease: {type: string, nullable: true, description: In hexadecimal.}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "503": {$ref: "#/components/responses/NoLeader"}
        default: {$ref: "#/components/responses/Internal"}
  /api/keyspace/leases:
    get:
      summary: Leases of an etcd keyspace
      operationId: listKeyspaceLeases
      tags: [Dashboard]
      description: |
        A caller sees the leases that etcd's API lists for the same user.
      parameters:
        - {$ref: "#/components/parameters/Keyspace"}
        - {$ref: "#/components/parameters/PageLimit"}
        - {$ref: "#/components/parameters/PageCursor"}
      responses:
        "200":
          description: One page. It may be short or empty although more follows.
          content:
            application/json:
              schema:
                title: KeyspaceLeasePage
                type: object
                properties:
                  group: {type: string}
                  groups: {type: array, items: {type: string}, description: All etcd keyspaces.}
                  cursor: {type: string, nullable: true, description: Null on the last page.}
                  leases:
                    type: array
                    items:
                      title: KeyspaceLease
                      type: object
                      properties:
                        id: {type: string, description: In hexadecimal.}
                        owner: {type: string, nullable: true}
                        grantedSeconds: {type: integer, format: int64}
                        remainingSeconds: {type: integer, format: int64}
                        keysBase64: {type: array, items: {type: string}, description: Up to five of its keys that the caller may read.}
                        moreKeys: {type: boolean}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "503": {$ref: "#/components/responses/NoLeader"}
        default: {$ref: "#/components/responses/Internal"}
  /api/keyspace/locks:
    get:
      summary: Locks and elections of an etcd keyspace
      operationId: listKeyspaceLocks
      tags: [Dashboard]
      description: |
        Locks are found by their keys, and one page searches at most 10,000 keys.
      parameters:
        - {$ref: "#/components/parameters/Keyspace"}
        - {name: prefix, in: query, description: "Only keys that begin with it. The caller must be allowed to read them all.", schema: {type: string}}
        - {$ref: "#/components/parameters/PageLimit"}
        - {$ref: "#/components/parameters/PageCursor"}
      responses:
        "200":
          description: One page. It may be short or empty although more follows.
          content:
            application/json:
              schema:
                title: KeyspaceLockPage
                type: object
                properties:
                  group: {type: string}
                  groups: {type: array, items: {type: string}, description: All etcd keyspaces.}
                  cursor: {type: string, nullable: true, description: Null on the last page.}
                  locks:
                    type: array
                    items:
                      title: KeyspaceLock
                      type: object
                      properties:
                        nameBase64: {type: string}
                        lease: {type: string, description: "The holder's, in hexadecimal."}
                        token: {type: integer, format: int64, description: The holder's fencing token.}
                        waiters: {type: integer}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "503": {$ref: "#/components/responses/NoLeader"}
        default: {$ref: "#/components/responses/Internal"}
  /api/top:
    get:
      summary: The busiest keys, commands, scripts and users
      operationId: getTop
      tags: [Cluster]
      description: |
        It covers the last ten seconds of all balancers and protocols. A key is named only to a caller that may read it.
      parameters:
        - {name: limit, in: query, description: Rows of each list., schema: {type: integer, minimum: 1, maximum: 50, default: 10}}
      responses:
        "200": {description: The load., content: {application/json: {schema: {$ref: "#/components/schemas/TopReport"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
  /api/slow:
    get:
      summary: The newest slow operations, and where their time went
      operationId: getSlow
      tags: [Cluster]
      description: |
        It covers all balancers and protocols. A key is named only to a caller that may read it.
      parameters:
        - {name: limit, in: query, description: Entries to list., schema: {type: integer, minimum: 1, maximum: 1024, default: 1024}}
      responses:
        "200": {$ref: "#/components/responses/Slow"}
        "400": {$ref: "#/components/responses/BadRequest"}
    post:
      summary: Change what the slow logs of all balancers keep
      operationId: setSlow
      tags: [Cluster]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: SlowSettings
              type: object
              properties:
                slowerThan: {type: string, description: "A duration of up to an hour, or `off`.", example: 20ms}
                maxEntries: {type: string, description: A number up to 1024., example: "256"}
      responses:
        "200": {$ref: "#/components/responses/Slow"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
    delete:
      summary: Empty the slow logs of all balancers
      operationId: resetSlow
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Slow"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/events:
    get:
      summary: Status and events of the cluster, as server-sent events
      operationId: streamEvents
      tags: [Cluster]
      description: |
        `past` comes first: the last half an hour. `cluster` is the status of the whole cluster, once a second. `feed` is
        one event, with an id to continue from (Last-Event-ID). The stream is for the dashboard and may change with it.
      responses:
        "200": {description: The stream., content: {text/event-stream: {schema: {type: string}}}}
        "503": {$ref: "#/components/responses/NoLeader"}
  /:
    get:
      summary: The dashboard
      operationId: getDashboard
      tags: [Dashboard]
      responses:
        "200": {description: The page., content: {text/html: {schema: {type: string}}}}
        "304": {description: Nothing changed.}
  /ui/{asset}:
    get:
      summary: Pages and files of the dashboard
      operationId: getDashboardFile
      tags: [Dashboard]
      parameters: [{name: asset, in: path, required: true, schema: {type: string}}]
      responses:
        "200": {description: The file., content: {text/plain: {schema: {type: string}}}}
        "304": {description: Nothing changed.}
        "404": {description: There is no such file., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  /ui/vendor/{asset}:
    get:
      summary: Third-party files of the dashboard
      operationId: getVendorFile
      tags: [Dashboard]
      parameters: [{name: asset, in: path, required: true, schema: {type: string}}]
      responses:
        "200": {description: The file., content: {text/plain: {schema: {type: string}}}}
        "304": {description: Nothing changed.}
        "404": {description: There is no such file., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  /metrics:
    get:
      summary: Metrics in Prometheus' text format
      operationId: getMetrics
      tags: [Cluster]
      responses:
        "200": {description: The metrics., content: {text/plain: {schema: {type: string}}}}
  /openapi.yaml:
    get:
      summary: This document
      operationId: getOpenApi
      tags: [Cluster]
      responses:
        "200": {description: This document., content: {application/yaml: {schema: {type: string}}}}
components:
  securitySchemes:
    token: {type: http, scheme: bearer}
  parameters:
    Name: {name: name, in: path, required: true, schema: {type: string}}
    Keyspace: {name: group, in: query, description: "A group of the kind `mvcc`, other than `meta`. Default: the first.", schema: {type: string}}
    PageLimit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 100, default: 25}}
    PageCursor: {name: cursor, in: query, description: From the previous page., schema: {type: string}}
    DryRun: {name: dry-run, in: query, description: "Only says what would move, or why the change would be refused.", schema: {type: boolean, default: false}}
    Force: {name: force, in: query, description: "Moves slots although Java clients of 0.1 are connected, which then stop working.", schema: {type: boolean, default: false}}
    ClientId:
      name: X-Client-Id
      in: header
      description: |
        The caller's name, the same in all its requests; up to 256 characters. Requires X-Request-Seq. It is a secret:
        who knows it can use up its numbers. Use a random one, such as a UUID; only a hash of it is stored.
      schema: {type: string, maxLength: 256}
    RequestSeq:
      name: X-Request-Seq
      in: header
      description: |
        A new number from 1 for each command, also after a restart of the caller; retries repeat it. Another command
        with an old number is refused. Requires X-Client-Id.
      schema: {type: integer, format: int64, minimum: 1}
    AckedBelow:
      name: X-Acked-Below
      in: header
      description: |
        The caller has the answers to all its commands below this number and will not retry them, so they can be
        deleted. Without it the newest 1,024 answers for each slot are kept for an hour after the last command. A retry
        of an older command gets SESSION_EXPIRED.
      schema: {type: integer, format: int64, minimum: 0, default: 0}
    Timeout:
      name: X-Timeout
      in: header
      description: "The deadline, such as `500ms`. Default and maximum: the balancer's limit (5 s)."
      schema: {type: string}
    IfMatch:
      name: If-Match
      in: header
      description: "Only if the key has one of these ETags; `*` is any revision of an existing key. A weak ETag never matches."
      schema: {type: string}
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: "Only if the key has none of these ETags; with `*`, only if it is absent."
      schema: {type: string, example: "*"}
    QuotaPrefix: {name: prefix, in: query, required: true, description: "Up to 128 bytes of UTF-8. Empty for all keys.", schema: {type: string}, example: redis/1/}
  responses:
    BadRequest:
      description: The request is invalid; `detail` says why.
      content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}
    Forbidden: {description: The request came from a page of another site., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    NotFound: {description: The key is absent., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    SessionExpired: {description: The retry came too late to tell whether the command took effect., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    PreconditionFailed: {description: If-Match or If-None-Match did not hold; no effect., headers: {X-Flotilla-Expires-In: *timeLeft}, content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    NotANumber: {description: "The value is not a whole number of 64 bits; WRONG_TYPE, as for GET; or SESSION_EXPIRED, as for PUT.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    WrongType: {description: "WRONG_TYPE: the key holds a Redis collection, whose type `detail` names.", headers: {X-Flotilla-Expires-In: *timeLeft}, content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    WrongTypeOrExpired: {description: "WRONG_TYPE, if the value of a Redis collection is asked for; or SESSION_EXPIRED, as for PUT.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    OutOfBounds: {description: The sum would be outside its bounds; no effect., headers: {X-Flotilla-Expires-In: *timeLeft}, content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    TooLarge: {description: Key or body is larger than allowed., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    UnsupportedMediaType: {description: The body is not application/json., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    Overloaded: {description: Too many requests in flight; Retry-After says when to try again., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    NoLeader: {description: The group cannot serve now; Retry-After says when to try again., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    Timeout: {description: No answer in time., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    Overview: {description: The cluster as `meta` records it., content: {application/json: {schema: {$ref: "#/components/schemas/Overview"}}}}
    Changed:
      description: The wanted state is stored, or would be. `progress` of GET /api/groups says when it is reached.
      content: {application/json: {schema: {$ref: "#/components/schemas/ChangeResult"}}}
    Placement:
      description: The plan after the change, or as it would be.
      content: {application/json: {schema: {$ref: "#/components/schemas/PlacementReport"}}}
    Slow:
      description: The slow log. The answer to a change lists no entries.
      content: {application/json: {schema: {$ref: "#/components/schemas/SlowReport"}}}
    Quotas:
      description: The quotas after the change, or as they would be.
      content: {application/json: {schema: {$ref: "#/components/schemas/QuotaReport"}}}
    Limits:
      description: The limits, with the order that was given or would be.
      content: {application/json: {schema: {$ref: "#/components/schemas/LimitsReport"}}}
    QuotaFull: {description: The write would add bytes under a full quota; no effect., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    NoSuchName: {description: There is no group or node of this name., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    ChangeRefused: {description: The change could not finish; `detail` says why. Nothing was changed., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    ChangeFailed: {description: "Not confirmed; `outcome` says whether it may be stored. Every change may be repeated.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    Internal: {description: An error of the balancer or the group., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  schemas:
    Consistency: {type: string, enum: [linearizable, lease, stale], default: linearizable}
    Included: {type: string, enum: [value]}
    Outcome: {type: string, enum: [applied, not_applied, unknown]}
    KeyRange:
      type: object
      properties:
        startBase64: {type: string, description: The first key.}
        endBase64: {type: string, nullable: true, description: The first key beyond the range. Null if it has no end.}
    KeySum:
      type: object
      description: "`direct` has the keys that lie in no folder, and `otherFolders` all that no named folder counts."
      properties:
        keys: {type: integer, format: int64}
        bytes: {type: integer, format: int64}
        keysWithTtl: {type: integer, format: int64}
    Element:
      type: object
      properties:
        value: {$ref: "#/components/schemas/Excerpt"}
        name: {$ref: "#/components/schemas/Excerpt"}
        score: {type: string, description: Of a sorted set's member.}
        id: {type: string, description: Of a stream's entry.}
        fieldCount: {type: integer, description: Of a stream's entry.}
        fields: {type: array, items: {$ref: "#/components/schemas/EntryField"}, description: "The entry's first 20."}
    EntryField:
      type: object
      properties:
        name: {$ref: "#/components/schemas/Excerpt"}
        value: {$ref: "#/components/schemas/Excerpt"}
    Excerpt:
      type: object
      properties:
        base64: {type: string, description: "The first 1,024 bytes."}
        size: {type: integer, description: All bytes.}
    FormAnswer:
      type: object
      required: [response, error_code]
      properties:
        response: {type: string}
        error_code: {type: string, enum: [SUCCESS]}
    FormError:
      type: object
      required: [response, error_code, outcome, message]
      properties:
        response: {type: string, maxLength: 0}
        error_code: {type: string}
        outcome: {type: string, enum: [not_applied, unknown]}
        message: {type: string}
    Problem:
      description: RFC 9457.
      type: object
      required: [type, title, status, detail, code, outcome, retryable, group]
      properties:
        type: {type: string}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        code: {type: string}
        outcome: {$ref: "#/components/schemas/Outcome"}
        retryable: {type: boolean, description: Whether the same request may succeed later.}
        group: {type: string, nullable: true}
        op: {type: integer, description: "The index, from 0, of the operation that made a transaction fail."}
    Member:
      type: object
      properties:
        id: {type: integer}
        node: {type: string}
        address: {type: string}
        leader: {type: boolean}
    ChangeResult:
      type: object
      properties:
        summary: {type: string}
        dryRun: {type: boolean}
        changed: {type: boolean, description: "False for a dry run, and when the change was wanted already."}
        slots: {type: integer, description: Slots that have to move.}
        bytes: {type: integer, format: int64, description: An estimate.}
        seconds: {type: integer, format: int64, description: "0, because no rate is known yet. See `secondsLeft` of the progress."}
        nodes: {type: array, items: {type: string}, description: Nodes that get new replicas.}
    LoadSources:
      type: object
      properties:
        balancers: {type: array, items: {type: string}, description: Those that are counted; the first has answered.}
        missing: {type: array, items: {type: string}, description: Those that have gone silent in the last ten minutes.}
        warning: {type: string, description: What the report lacks; empty if nothing is known to be lacking.}
    ShownKey:
      type: object
      properties:
        key: {type: string, nullable: true, description: "Null if it is not UTF-8, or the caller may not read it."}
        keyBase64: {type: string, nullable: true, description: Null if the caller may not read it.}
        cut: {type: boolean, description: Whether this is only the beginning of a name of more than 512 bytes.}
        group: {type: string, nullable: true}
        slot: {type: integer, nullable: true}
    LoadRates:
      type: object
      properties:
        calls: {type: number, description: "Per second, like all but the mean."}
        writes: {type: number, description: Of the calls.}
        failed: {type: number, description: Calls that the cluster could not serve.}
        rejected: {type: number, description: "Calls that were invalid, not allowed or beyond a limit."}
        bytes: {type: integer, format: int64, description: "The size of requests and responses, plus the data that scripts read."}
        millis: {type: number, description: The time of all calls together.}
        meanMicros: {type: integer, format: int64}
    NamedLoad:
      type: object
      properties:
        name: {type: string}
        rates: {$ref: "#/components/schemas/LoadRates"}
    KeyLoad:
      type: object
      properties:
        name: {$ref: "#/components/schemas/ShownKey"}
        rates: {$ref: "#/components/schemas/LoadRates"}
    TopReport:
      type: object
      properties:
        findings: {type: array, items: {type: string}, description: "What stands out, each in a sentence."}
        total: {$ref: "#/components/schemas/LoadRates"}
        directPerSecond: {type: number, description: Requests of clients that go straight to the nodes. No other figure has them.}
        protocols: {type: array, items: {$ref: "#/components/schemas/NamedLoad"}}
        keysByCalls: {type: array, items: {$ref: "#/components/schemas/KeyLoad"}}
        keysByBytes: {type: array, items: {$ref: "#/components/schemas/KeyLoad"}}
        keysByTime: {type: array, items: {$ref: "#/components/schemas/KeyLoad"}}
        commands: {type: array, items: {$ref: "#/components/schemas/NamedLoad"}, description: By calls.}
        scripts: {type: array, items: {$ref: "#/components/schemas/NamedLoad"}, description: "By time. A script has its SHA-1, and a function its name."}
        users: {type: array, items: {$ref: "#/components/schemas/NamedLoad"}, description: By calls.}
        sources: {$ref: "#/components/schemas/LoadSources"}
    TimePart: {type: string, enum: [queued, reading, computing, lock, leader, move, committing]}
    SlowReport:
      type: object
      properties:
        slowerThanMicros: {type: integer, format: int64, description: Negative if the log is off.}
        maxEntries: {type: integer}
        kept: {type: integer, description: How many entries there are.}
        causes:
          type: array
          description: All kept entries by their largest part.
          items:
            title: SlowCause
            type: object
            properties:
              cause: {$ref: "#/components/schemas/TimePart"}
              entries: {type: integer}
              micros: {type: integer, format: int64, description: Their whole time.}
        entries:
          type: array
          description: The newest first.
          items:
            title: SlowOperation
            type: object
            properties:
              id: {type: integer, format: int64}
              atMillis: {type: integer, format: int64, description: When it ended.}
              micros: {type: integer, format: int64}
              protocol: {type: string, enum: [http, etcd, redis]}
              command: {type: string}
              script: {type: string, nullable: true}
              keys: {type: array, items: {$ref: "#/components/schemas/ShownKey"}, description: The first four.}
              keyCount: {type: integer}
              user: {type: string, nullable: true}
              connection: {type: string, description: The caller's address.}
              connectionName: {type: string, nullable: true, description: From CLIENT SETNAME.}
              balancer: {type: string}
              outcome: {type: string, enum: [ok, rejected, failed]}
              error: {type: string, nullable: true, description: The error's code.}
              partMicros: {type: object, additionalProperties: {type: integer, format: int64}, description: The time of each part that took some.}
              cause: {$ref: "#/components/schemas/TimePart"}
              restarts: {type: integer, description: How often it began again.}
              explanation: {type: string, description: Names the largest part in a sentence.}
        sources: {$ref: "#/components/schemas/LoadSources"}
    QuotaReport:
      type: object
      properties:
        summary: {type: string, description: Of the change; empty when none was asked for.}
        dryRun: {type: boolean}
        changed: {type: boolean, description: "False for a dry run, and when it was so already."}
        quotas: {type: array, items: {$ref: "#/components/schemas/QuotaStatus"}}
    LimitsReport:
      type: object
      properties:
        summary: {type: string, description: Of the change; empty when none was asked for.}
        dryRun: {type: boolean}
        changed: {type: boolean, description: "False for a dry run, and when it was so already."}
        valueBytes: {type: integer, description: The limit of a value that every group has.}
        wantedValueBytes: {type: integer, description: Higher than that while the groups are being raised.}
        fileValueBytes: {type: integer, nullable: true, description: "`limits.value-bytes` of this balancer, if it is set."}
    QuotaStatus:
      type: object
      properties:
        prefix: {type: string}
        limitBytes: {type: integer, format: int64}
        evicts: {type: boolean}
        usedBytes: {type: integer, format: int64, description: "Of names, values and parts in one replica, before compression."}
        keys: {type: integer, format: int64}
        evictedKeys: {type: integer, format: int64}
        refusedWrites: {type: integer, format: int64}
        full: {type: boolean, description: Whether it refuses writes that add bytes.}
        counting: {type: boolean, description: "Some group has not counted all its keys yet, so the use is too low."}
        silentGroups: {type: array, items: {type: string}, description: Groups whose part of the use is unknown or old.}
        onlyVolatile: {type: boolean, description: Whether eviction spares the keys without a TTL.}
        persistentBytes: {type: integer, format: int64, description: The bytes of those spared keys; 0 under any other policy.}
        allowanceBytes: {type: integer, format: int64, description: "What the recount after an upgrade has added to `limitBytes`, until the quota is set again."}
    PlacementReport:
      type: object
      properties:
        summary: {type: string, description: Of the change; empty when none was asked for.}
        dryRun: {type: boolean}
        changed: {type: boolean, description: "False for a dry run, and when the change was wanted already."}
        paused: {type: boolean}
        settings: {type: object, additionalProperties: {type: string}}
        pinned: {type: array, items: {type: string}, description: Groups whose replicas move only for a repair or a drain.}
        steps:
          type: array
          description: "Those that run, then the others by urgency; at most 1,000."
          items:
            title: PlacementStep
            type: object
            properties:
              rule: {type: string, enum: [evacuate, prefer, repair, drain, spread, share, replicas, leaders]}
              state: {type: string, enum: [running, starting, waiting]}
              group: {type: string}
              from: {type: string, nullable: true, description: A node; null for the rule share.}
              to: {type: string, nullable: true, description: "A node; null for the rule share, and while none is chosen."}
              action: {type: string, description: The step in words.}
              reason: {type: string, description: Why it is wanted.}
              waitsFor: {type: string, description: Why it may not start; empty unless it waits.}
              seconds: {type: integer, format: int64, description: For which it has been running.}
        moreSteps: {type: integer, description: How many were left out.}
    Overview:
      type: object
      properties:
        level: {type: integer, description: The cluster's level. Changes need 3.}
        epoch: {type: integer, format: int64, description: Of the slot table; it rises with every move.}
        groups:
          type: array
          items:
            title: GroupOverview
            type: object
            properties:
              id: {type: integer}
              name: {type: string}
              kind: {type: string, enum: [kv, mvcc]}
              state: {type: string, enum: [founding, active, draining]}
              weight: {type: integer}
              slots: {type: integer}
              wantedSlots: {type: integer, description: What it owns once all moves are done.}
              keys: {type: integer, format: int64}
              bytes: {type: integer, format: int64}
              nodes: {type: array, items: {type: string}}
              leader: {type: string, nullable: true}
        nodes:
          type: array
          items:
            title: NodeOverview
            type: object
            properties:
              id: {type: integer}
              name: {type: string}
              address: {type: string}
              zone: {type: string}
              state: {type: string, enum: [active, paused, draining]}
              answers: {type: boolean}
              groups: {type: array, items: {type: string}}
              leaders: {type: integer, description: How many groups it leads.}
              diskFreeBytes: {type: integer, format: int64}
        progress: {$ref: "#/components/schemas/Progress"}
        sites: {$ref: "#/components/schemas/Sites"}
        roundTrips: {$ref: "#/components/schemas/RoundTrips"}
    RoundTrips:
      type: array
      description: "One for each pair of zones between whose nodes heartbeats are answered."
      items:
        title: RoundTrip
        type: object
        properties:
          from: {type: string, description: The first of the two zones by name.}
          to: {type: string}
          millis: {type: number, description: The shortest of the last 30 seconds.}
    Sites:
      type: array
      description: "Those of the setting `sites` in its order, then other zones that have nodes. Empty without that setting."
      items:
        title: Site
        type: object
        properties:
          name: {type: string, description: Empty for the nodes that name no zone.}
          listed: {type: boolean, description: Whether the setting has it. The planner puts no replica into others.}
          nodes: {type: array, items: {type: string}}
          answering: {type: integer, description: How many of its nodes answer.}
          leaders: {type: integer, description: How many groups they lead.}
          survivesLoss: {type: boolean, description: Whether every group has a majority of working voters outside it now.}
          stoppedByLoss: {type: array, items: {type: string}, description: The groups that have not.}
          majorityOf: {type: array, items: {type: string}, description: "The groups that have a majority of their voters in it, so that its loss may lose writes."}
    Progress:
      type: object
      properties:
        done: {type: boolean, description: Whether the cluster is as it is wanted.}
        slotsTotal: {type: integer, description: Slots that had to move after the last change.}
        slotsLeft: {type: integer}
        bytesLeft: {type: integer, format: int64, description: An estimate.}
        secondsLeft: {type: integer, format: int64, description: "At the recent rate; 0 until one is measured."}
        moves:
          type: array
          items:
            title: RunningMove
            type: object
            properties:
              source: {type: string}
              target: {type: string}
              slots: {type: integer}
              phase: {type: string}
              trouble: {type: string, description: "Why it waits, or why its last attempt failed; empty when neither."}
              bytes: {type: integer, format: int64}
              seconds: {type: integer, format: int64, description: "Since it began, failed attempts included."}
        steps: {type: array, items: {type: string}, description: What runs or waits apart from moves of slots.}
        longestPauseMicros: {type: integer, format: int64, description: The longest time that moving slots were frozen since the last change.}

openapi: '3.1.1'
info:
  title: LockService
  description: "Coordination over HTTP for programs in any language, kept in Apache ZooKeeper.\n\nDurations are integers in milliseconds, times RFC 3339 in UTC. Unknown members of a body are refused, and null is as good as left out. Every error is an RFC 9457 problem with a stable `code`; one answered with 4xx or 503 did not happen, only 504 leaves it open. `X-Request-Id` is echoed and `traceparent` honoured."
  contact:
    name: The LockService authors
  license:
    name: MIT
    identifier: MIT
  version: 0.1.0
servers:
  - url: /
paths:
  /v1/locks:
    get:
      tags:
        - Locks
      summary: List held locks
      description: 'Sorted by name, up to `limit` of those that begin with `prefix` and are held. `next` is what to give as `after` for the next page, null on the last one. A lock held throughout the request is listed; one that comes or goes meanwhile may be missing.'
      operationId: listLocks
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of held locks.
                $ref: '#/components/schemas/LockListReply'
              example:
                items:
                  - name: report
                    held: true
                    mode: exclusive
                    holders:
                      - owner: billing-7
                        mode: exclusive
                        fencingToken: 4294967338
                        acquiredAt: '2026-01-31T09:15:00.000Z'
                        remainingMs: 21500
                        metadata:
                          job: '42'
                    queueLength: 1
                next: report
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/locks/{name}/acquire':
    post:
      tags:
        - Locks
      summary: Acquire a lock
      description: 'Grants a lease on the lock, at once if it is free, or in its turn within `waitMs`: the highest `priority` first, and first come, first served within each. The lease is yours until `ttlMs` after you sent this request, plus `waitedMs` of the answer; renew it before. Hand `fencingToken` to whatever the lock protects, so that it can refuse a holder that overslept. Disconnecting ends the wait.'
      operationId: acquireLock
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: report
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: What an acquisition asks for. Every member may be left out.
              $ref: '#/components/schemas/AcquireRequest'
            example:
              ttlMs: 30000
              waitMs: 0
              mode: exclusive
              owner: billing-7
              metadata:
                job: '42'
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'A lease on a lock, granted or renewed.'
                $ref: '#/components/schemas/LeaseReply'
              example:
                name: report
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                mode: exclusive
                owner: billing-7
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/lock-held-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/locks/{name}/renew':
    post:
      tags:
        - Locks
      summary: Renew a lease
      description: 'The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. Any instance can do it.'
      operationId: renewLock
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: report
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to renew.
              $ref: '#/components/schemas/RenewRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              ttlMs: 30000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'A lease on a lock, granted or renewed.'
                $ref: '#/components/schemas/LeaseReply'
              example:
                name: report
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                mode: exclusive
                owner: billing-7
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/locks/{name}/convert':
    post:
      tags:
        - Locks
      summary: 'Share a lock that you hold, or have it alone'
      description: 'From exclusive to shared it is done at once, and nobody has the lock in between; who waits right behind to share it gets it, too. From shared to exclusive you wait for the other holders, before all others who wait. If the time is over, or another holder wants the same, you go on sharing the lock. The lease stays the same and is renewed, counted from the sending of this request, plus `waitedMs`. `fencingToken` is a new one. A lock that has this mode already keeps its token.'
      operationId: convertLock
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: report
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which mode a lock that you hold is to have.
              $ref: '#/components/schemas/ConvertRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              mode: shared
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'A lease on a lock, granted or renewed.'
                $ref: '#/components/schemas/LeaseReply'
              example:
                name: report
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                mode: shared
                owner: billing-7
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/lock-held-or-conversion-conflict-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/locks/{name}/release':
    post:
      tags:
        - Locks
      summary: Release a lock
      description: 'Ends the lease; the next waiter gets the lock at once, or when `minHoldMs` is over.'
      operationId: releaseLock
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: report
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease on a lock to end.
              $ref: '#/components/schemas/ReleaseLockRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
        required: true
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/locks/{name}/verify':
    post:
      tags:
        - Locks
      summary: Verify a holder
      description: 'Linearizable: whether the token, or the lease, is that of a holder of this lock now. For resources that cannot remember the highest token themselves; what was valid a moment ago need not be any more. Holders that share a lock and were granted it in one transaction have the same token, which is valid for as long as one of them holds the lock: to tell them apart, verify the lease.'
      operationId: verifyLock
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: report
      requestBody:
        content:
          application/json:
            schema:
              description: 'Whose hold on the lock to verify: by the one or the other member, but not both.'
              $ref: '#/components/schemas/VerifyRequest'
            example:
              fencingToken: 4294967338
        required: true
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: Whether a hold is valid.
                $ref: '#/components/schemas/VerifyReply'
              example:
                valid: true
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/locks/{name}':
    get:
      tags:
        - Locks
      summary: See who holds a lock and who waits
      description: 'Linearizable. A lock that nobody holds is answered as well, with `held: false`: locks need no creation.'
      operationId: getLock
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: report
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: Who holds a lock and who waits for it. A lock that nobody ever used looks like one that is free.
                $ref: '#/components/schemas/LockReply'
              example:
                name: report
                held: true
                mode: exclusive
                holders:
                  - owner: billing-7
                    mode: exclusive
                    fencingToken: 4294967338
                    acquiredAt: '2026-01-31T09:15:00.000Z'
                    remainingMs: 21500
                    metadata:
                      job: '42'
                waiters:
                  - position: 1
                    owner: billing-8
                    mode: exclusive
                    waitingMs: 1200
                queueLength: 1
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    delete:
      tags:
        - Locks
      summary: Force-release a lock
      description: 'Ends the leases of all present holders at once, whoever they are, and opens a lock that is closed; they learn it as `lease-lost`. Waiters stay, and the next one gets the lock, after the lease''s own `lockDelayMs` if it has one. Also answered with 204 if nobody held it. Who did it, and why, is logged.'
      operationId: forceReleaseLock
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: report
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/locks/{name}/events':
    get:
      tags:
        - Locks
      summary: Follow a lock
      description: 'Server-sent events, as they happen: `queued`, `acquired`, `renewed`, `expiring-soon`, `released`, `expired`, `broken`. The first event is `resync` with the state of the lock, and so is whichever comes where some may be missing. The stream does not end before its reader disconnects. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it. For information: an event comes a moment after what it tells.'
      operationId: listenToLock
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: report
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event of an earlier stream.
          schema:
            type: string
      responses:
        '200':
          description: 'Events as they happen. The answer has no end while any can happen: read it as it comes.'
          content:
            text/event-stream:
              schema:
                type: string
              example: "event: resync\nid: 5f0c1a7e90b2-17\ndata: {\"name\":\"report\",\"held\":false,\"mode\":null,\"holders\":[],\"waiters\":[],\"queueLength\":0}\n\nevent: acquired\nid: 5f0c1a7e90b2-18\ndata: {\"name\":\"report\",\"owner\":\"billing-7\",\"mode\":\"exclusive\",\"fencingToken\":4294967338,\"remainingMs\":30000}\n\n"
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /v1/waits:
    get:
      tags:
        - Locks
      summary: See who waits for whom
      description: 'Over all locks that you may read, and all instances. Owners who wait for each other are in `deadlocks`; they go on when one of them gives up, or its lease ends. Owners are told apart by their names.'
      operationId: getWaits
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: Who waits for whom.
                $ref: '#/components/schemas/WaitsReply'
              example:
                items:
                  - lock: rates
                    waiter: billing-7
                    blocker: import-2
                    holds: true
                    waitingMs: 8100
                  - lock: report
                    waiter: import-2
                    blocker: billing-7
                    holds: true
                    waitingMs: 7300
                deadlocks:
                  - 
                    - billing-7
                    - import-2
                    - billing-7
                truncated: false
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /v1/leases/renew:
    post:
      tags:
        - Leases
      summary: Renew many leases at once
      description: 'The heartbeat of a process: up to 1,000 leases of any kinds in one request, and few transactions. Each now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. Those that have ended are returned as `lost`, and the answer is 200 all the same. They are renewed in parts: 503 if none was, 504 if some may have been; just send the request again.'
      operationId: renewLeases
      parameters:
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which leases to renew.
              $ref: '#/components/schemas/RenewLeasesRequest'
            example:
              leaseIds:
                - tNRVu0LiKB2FjTlGmqxuYAAAAAAC.scheduler
                - tNRVu0LiKB2FjTlGmqxuYAAAAAAA.report
              ttlMs: 30000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What became of leases that were to be renewed.
                $ref: '#/components/schemas/RenewLeasesReply'
              example:
                renewed:
                  - leaseId: tNRVu0LiKB2FjTlGmqxuYAAAAAAC.scheduler
                    ttlMs: 30000
                    expiresAt: '2026-01-31T09:15:30.000Z'
                lost:
                  - tNRVu0LiKB2FjTlGmqxuYAAAAAAA.report
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/leases/release:
    post:
      tags:
        - Leases
      summary: Release many leases at once
      description: 'Up to 1,000 leases of any kinds. Those that had ended before are returned as `lost`. They are released in parts: 503 if none was, 504 if some may have been. Sending the request again is safe; `lost` then has what the first one released.'
      operationId: releaseLeases
      parameters:
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which leases to end.
              $ref: '#/components/schemas/ReleaseLeasesRequest'
            example:
              leaseIds:
                - tNRVu0LiKB2FjTlGmqxuYAAAAAAC.scheduler
                - tNRVu0LiKB2FjTlGmqxuYAAAAAAA.report
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What became of leases that were to be released.
                $ref: '#/components/schemas/ReleaseLeasesReply'
              example:
                released: 1
                lost:
                  - tNRVu0LiKB2FjTlGmqxuYAAAAAAA.report
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/leases/broken:
    get:
      tags:
        - Leases
      summary: Follow the leases that are force-released
      description: 'Server-sent events: `broken`, with the fencing token of the lease, whoever has it. One stream is enough for all that a program holds: when one of its own tokens comes, it renews that lease, and is told whether it is lost. The first event is `resync`, and so is whichever comes where some may be missing: renew all.'
      operationId: listenToBrokenLeases
      parameters:
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event of an earlier stream.
          schema:
            type: string
      responses:
        '200':
          description: 'Events as they happen. The answer has no end while any can happen: read it as it comes.'
          content:
            text/event-stream:
              schema:
                type: string
              example: "event: broken\nid: 5f0c1a7e90b2-19\ndata: {\"fencingToken\":4294967338}\n\n"
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/leases/{leaseId}':
    get:
      tags:
        - Leases
      summary: Look up a lease
      description: 'Linearizable. What is left of the lease is about right; to be sure of it, renew. The lease id is a secret: a proxy that logs paths logs it. Leases on messages of queues are not known here: to `extend` one tells whether it lasts.'
      operationId: getLease
      parameters:
        - name: leaseId
          in: path
          description: The secret from the answer to acquire.
          required: true
          schema:
            maxLength: 512
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
          example: tNRVu0LiKB2FjTlGmqxuYA
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A lease that lasts.
                $ref: '#/components/schemas/LeaseStateReply'
              example:
                kind: lock
                names:
                  - report
                owner: billing-7
                mode: exclusive
                fencingToken: 4294967338
                remainingMs: 21500
                ttlMs: 30000
                acquiredAt: '2026-01-31T09:15:00.000Z'
                metadata:
                  job: '42'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/leases/{leaseId}/events':
    get:
      tags:
        - Leases
      summary: Follow a lease to its end
      description: 'Server-sent events for the holder: `expiring-soon`, again after every renewal, and then `released`, `expired` or `broken`, which ends the stream; it does not end before the lease does. A holder that hears nothing must still count its lease itself.'
      operationId: listenToLease
      parameters:
        - name: leaseId
          in: path
          description: The secret from the answer to acquire.
          required: true
          schema:
            maxLength: 512
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
          example: tNRVu0LiKB2FjTlGmqxuYA
      responses:
        '200':
          description: 'Events as they happen. The answer has no end while any can happen: read it as it comes.'
          content:
            text/event-stream:
              schema:
                type: string
              example: "event: expiring-soon\nid: 5f0c1a7e90b2-19\ndata: {\"name\":\"report\",\"owner\":\"billing-7\",\"mode\":\"exclusive\",\"fencingToken\":4294967338,\"remainingMs\":9900}\n\n"
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /v1/multilocks/acquire:
    post:
      tags:
        - Locks
      summary: Acquire several locks at once
      description: 'Grants one lease on all of the locks, or on none: at once if all are free, or in arrival order of each within `waitMs`. Callers that name the same locks in different orders never wait for each other. The lease is yours until `ttlMs` after you sent this request, plus `waitedMs` of the answer; renew it before, with one request for all. Everything else is as for a single lock, which these are: others see them with `GET /v1/locks/{name}`, and wait for them there. Disconnecting ends the wait.'
      operationId: acquireLocks
      parameters:
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'What an acquisition of several locks asks for: all of them or none.'
              $ref: '#/components/schemas/MultiAcquireRequest'
            example:
              locks:
                - name: rates
                  mode: shared
                - name: accounts:17
                  mode: exclusive
              ttlMs: 30000
              waitMs: 0
              owner: billing-7
              metadata:
                job: '42'
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'One lease on several locks, granted or renewed.'
                $ref: '#/components/schemas/MultiLeaseReply'
              example:
                locks:
                  - name: accounts:17
                    mode: exclusive
                    fencingToken: 4294967338
                  - name: rates
                    mode: shared
                    fencingToken: 4294967338
                leaseId: tNRVu0LiKB2FjTlGmqxuYA.accounts:17
                fencingToken: 4294967338
                owner: billing-7
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/lock-held-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/multilocks/renew:
    post:
      tags:
        - Locks
      summary: Renew a lease on several locks
      description: 'The lease on all of them now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. Any instance can do it.'
      operationId: renewLocks
      parameters:
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to renew.
              $ref: '#/components/schemas/RenewRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA.accounts:17
              ttlMs: 30000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'One lease on several locks, granted or renewed.'
                $ref: '#/components/schemas/MultiLeaseReply'
              example:
                locks:
                  - name: accounts:17
                    mode: exclusive
                    fencingToken: 4294967338
                  - name: rates
                    mode: shared
                    fencingToken: 4294967338
                leaseId: tNRVu0LiKB2FjTlGmqxuYA.accounts:17
                fencingToken: 4294967338
                owner: billing-7
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/multilocks/release:
    post:
      tags:
        - Locks
      summary: Release several locks
      description: Ends the lease on all of its locks at one moment; the next waiters get them at once.
      operationId: releaseLocks
      parameters:
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to end.
              $ref: '#/components/schemas/ReleaseRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA.accounts:17
        required: true
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/elections/{name}/campaign':
    post:
      tags:
        - Elections
      summary: Stand as a candidate
      description: 'Grants leadership, at once if nobody leads, or in arrival order within `waitMs`. It is yours until `ttlMs` after you sent this request, plus `waitedMs` of the answer; renew it before. Hand `term` to everybody who takes your commands, so that they can refuse those of older leaders. A candidate that is told `not-elected` never led. Disconnecting ends the candidacy.'
      operationId: campaign
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: scheduler
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'Who stands in an election, and how.'
              $ref: '#/components/schemas/CampaignRequest'
            example:
              candidate: node-3
              value:
                address: 10.0.0.3:7000
              ttlMs: 30000
              waitMs: 0
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A leader's lease.
                $ref: '#/components/schemas/LeadershipReply'
              example:
                name: scheduler
                candidate: node-3
                value:
                  address: 10.0.0.3:7000
                term: 4294967338
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/not-elected-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/elections/{name}/renew':
    post:
      tags:
        - Elections
      summary: Renew leadership
      description: 'The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. Any instance can do it.'
      operationId: renewLeadership
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: scheduler
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to renew.
              $ref: '#/components/schemas/RenewRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              ttlMs: 30000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A leader's lease.
                $ref: '#/components/schemas/LeadershipReply'
              example:
                name: scheduler
                candidate: node-3
                value:
                  address: 10.0.0.3:7000
                term: 4294967338
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/elections/{name}/proclaim':
    post:
      tags:
        - Elections
      summary: Change the leader's value
      description: 'Only while it leads. Does not renew the lease: go on counting it from where you did.'
      operationId: proclaim
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: scheduler
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: A leader's new value.
              $ref: '#/components/schemas/ProclaimRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              value:
                address: 10.0.0.3:7001
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A leader's lease.
                $ref: '#/components/schemas/LeadershipReply'
              example:
                name: scheduler
                candidate: node-3
                value:
                  address: 10.0.0.3:7000
                term: 4294967338
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/elections/{name}/resign':
    post:
      tags:
        - Elections
      summary: Resign leadership
      description: 'The first in the queue leads next, or the candidate named as `successor`, if it stands. If several have that name, one of your own principal comes first.'
      operationId: resign
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: scheduler
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'Which lead to give back, and to whom.'
              $ref: '#/components/schemas/ResignRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              successor: node-5
        required: true
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/elections/{name}':
    delete:
      tags:
        - Elections
      summary: Depose the leader
      description: 'Ends the present leader''s lease at once, whoever it is; it learns that as `lease-lost`. The next candidate leads. Also answered with 204 if nobody led. Who did it, and why, is logged.'
      operationId: deposeLeader
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: scheduler
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    get:
      tags:
        - Elections
      summary: See who leads and who stands
      description: 'Linearizable. With `waitMs` it is answered once there is a leader whose term is above `after`, or when the time is over. An election that nobody stands in is answered as well, with `leader: null`: elections need no creation.'
      operationId: getElection
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: scheduler
        - name: after
          in: query
          description: Wait for a leader of a later term than this.
          schema:
            minimum: 0
            type: integer
            format: int64
            default: 0
        - name: waitMs
          in: query
          description: 'How long to wait for a leader, in milliseconds.'
          schema:
            maximum: 600000
            minimum: 0
            type: integer
            format: int64
            default: 0
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: Who leads and who stands. An election that nobody ever stood in looks like one without a leader.
                $ref: '#/components/schemas/ElectionReply'
              example:
                name: scheduler
                leader:
                  candidate: node-3
                  value:
                    address: 10.0.0.3:7000
                  term: 4294967338
                  electedAt: '2026-01-31T09:15:00.000Z'
                  remainingMs: 21500
                candidates:
                  - node-5
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /v1/elections:
    get:
      tags:
        - Elections
      summary: List elections that have a leader
      description: 'Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.'
      operationId: listElections
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of elections that have a leader.
                $ref: '#/components/schemas/ElectionListReply'
              example:
                items:
                  - name: scheduler
                    leader:
                      candidate: node-3
                      value:
                        address: 10.0.0.3:7000
                      term: 4294967338
                      electedAt: '2026-01-31T09:15:00.000Z'
                      remainingMs: 21500
                    candidates:
                      - node-5
                next: scheduler
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/elections/{name}/events':
    get:
      tags:
        - Elections
      summary: Follow an election
      description: 'Server-sent events, as they happen: `elected`, `proclaimed`, `resigned`, `lost`. The first event is `resync` with the state of the election, and so is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it. The stream does not end.'
      operationId: listenToElection
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: scheduler
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event of an earlier stream.
          schema:
            type: string
      responses:
        '200':
          description: 'Events as they happen. The answer has no end while any can happen: read it as it comes.'
          content:
            text/event-stream:
              schema:
                type: string
              example: "event: resync\nid: 5f0c1a7e90b2-17\ndata: {\"name\":\"scheduler\",\"leader\":null,\"candidates\":[]}\n\nevent: elected\nid: 5f0c1a7e90b2-18\ndata: {\"name\":\"scheduler\",\"candidate\":\"node-3\",\"value\":{\"address\":\"10.0.0.3:7000\"},\"term\":4294967338}\n\n"
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/semaphores/{name}':
    put:
      tags:
        - Semaphores
      summary: Set how many permits there are
      description: 'Or, with `members`, which: then it is a pool. Takes effect at once. Who holds permits keeps them; if there are fewer now, none is granted until enough came back, and who waits for more than there are is told `limit-mismatch`. A member taken out of a pool is not granted again. Stays until it is removed.'
      operationId: setSemaphore
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: licences
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'How many permits a semaphore has, or, of a pool, which: one of the two.'
              $ref: '#/components/schemas/SetSemaphoreRequest'
            example:
              limit: 5
        required: true
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'How many permits a semaphore has, who holds them and who waits.'
                $ref: '#/components/schemas/SemaphoreReply'
              example:
                name: licences
                limit: 5
                available: 3
                holders:
                  - owner: billing-7
                    permits: 2
                    fencingToken: 4294967338
                    acquiredAt: '2026-01-31T09:15:00.000Z'
                    remainingMs: 21500
                    metadata:
                      job: '42'
                waiters:
                  - position: 1
                    owner: billing-8
                    permits: 4
                    waitingMs: 1200
                queueLength: 1
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    get:
      tags:
        - Semaphores
      summary: See who holds permits and who waits
      description: 'Linearizable. The ETag is that of the settings, so that `If-None-Match` tells whether these have changed; one that nobody has set has none.'
      operationId: getSemaphore
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: licences
        - name: If-None-Match
          in: header
          description: The entity tags of what you have already.
          schema:
            type: string
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'How many permits a semaphore has, who holds them and who waits.'
                $ref: '#/components/schemas/SemaphoreReply'
              example:
                name: licences
                limit: 5
                available: 3
                holders:
                  - owner: billing-7
                    permits: 2
                    fencingToken: 4294967338
                    acquiredAt: '2026-01-31T09:15:00.000Z'
                    remainingMs: 21500
                    metadata:
                      job: '42'
                waiters:
                  - position: 1
                    owner: billing-8
                    permits: 4
                    waitingMs: 1200
                queueLength: 1
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    delete:
      tags:
        - Semaphores
      summary: Remove a semaphore
      description: 'Refused as `in-use` while somebody holds permits or waits. With `force=true` all leases on its permits end instead, who waits is told that there is no such semaphore any more, and who did it is logged. One that nobody has set is gone by itself when nobody uses it.'
      operationId: removeSemaphore
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: licences
        - name: force
          in: query
          description: Also while somebody has it.
          schema:
            type: boolean
            default: false
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/in-use-or-idempotency-in-progress-or-wrong-kind'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/semaphores/{name}/acquire':
    post:
      tags:
        - Semaphores
      summary: Acquire permits
      description: 'Grants a lease on `permits` of them, all or none, at once if they are free, or in arrival order within `waitMs`: a large request is not overtaken by small ones. Of a pool the answer says which `members` are yours. The lease is yours until `ttlMs` after you sent this request, plus `waitedMs` of the answer; renew it before. With `limit` the semaphore need not have been set before. Disconnecting ends the wait.'
      operationId: acquirePermits
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: licences
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: What an acquisition of permits asks for. Every member may be left out.
              $ref: '#/components/schemas/AcquirePermitsRequest'
            example:
              permits: 2
              limit: 5
              ttlMs: 30000
              waitMs: 0
              owner: billing-7
              metadata:
                job: '42'
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'A lease on permits, granted or renewed.'
                $ref: '#/components/schemas/PermitLeaseReply'
              example:
                name: licences
                permits: 2
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                owner: billing-7
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/no-permits-or-limit-mismatch-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/semaphores/{name}/renew':
    post:
      tags:
        - Semaphores
      summary: Renew a lease on permits
      description: 'The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. Any instance can do it.'
      operationId: renewPermits
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: licences
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to renew.
              $ref: '#/components/schemas/RenewRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              ttlMs: 30000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'A lease on permits, granted or renewed.'
                $ref: '#/components/schemas/PermitLeaseReply'
              example:
                name: licences
                permits: 2
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                owner: billing-7
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/semaphores/{name}/release':
    post:
      tags:
        - Semaphores
      summary: Give permits back
      description: Ends the lease; those who wait get the permits at once.
      operationId: releasePermits
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: licences
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to end.
              $ref: '#/components/schemas/ReleaseRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
        required: true
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/semaphores:
    get:
      tags:
        - Semaphores
      summary: List semaphores
      description: 'Those that somebody has set, and those in use. Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.'
      operationId: listSemaphores
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of semaphores.
                $ref: '#/components/schemas/SemaphoreListReply'
              example:
                items:
                  - name: licences
                    limit: 5
                    available: 3
                    holders:
                      - owner: billing-7
                        permits: 2
                        fencingToken: 4294967338
                        acquiredAt: '2026-01-31T09:15:00.000Z'
                        remainingMs: 21500
                        metadata:
                          job: '42'
                    waiters:
                      - position: 1
                        owner: billing-8
                        permits: 4
                        waitingMs: 1200
                    queueLength: 1
                next: licences
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/semaphores/{name}/events':
    get:
      tags:
        - Semaphores
      summary: Follow a semaphore
      description: 'Server-sent events, as they happen: `queued`, `acquired`, `renewed`, `expiring-soon`, `released`, `expired`, `broken`. The first event is `resync` with the state of the semaphore, and so is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it. New settings and callers who give up waiting are no events. The stream does not end.'
      operationId: listenToSemaphore
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: licences
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event of an earlier stream.
          schema:
            type: string
      responses:
        '200':
          description: 'Events as they happen. The answer has no end while any can happen: read it as it comes.'
          content:
            text/event-stream:
              schema:
                type: string
              example: "event: resync\nid: 5f0c1a7e90b2-17\ndata: {\"name\":\"licences\",\"limit\":5,\"available\":5,\"holders\":[],\"waiters\":[],\"queueLength\":0}\n\nevent: acquired\nid: 5f0c1a7e90b2-18\ndata: {\"name\":\"licences\",\"owner\":\"billing-7\",\"permits\":2,\"fencingToken\":4294967338,\"remainingMs\":30000}\n\n"
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/groups/{name}/join':
    post:
      tags:
        - Groups
      summary: Join a group
      description: 'You are a member until `ttlMs` after you sent this request, plus `waitedMs` of the answer; renew the lease before. A process that restarts joins again under the same name, and takes the place of its former self: that one''s lease ends at once, and nobody sees it leave. A name that another principal has is `name-taken`, unless you have `admin` on the group.'
      operationId: joinGroup
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: workers
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Who joins a group.
              $ref: '#/components/schemas/JoinRequest'
            example:
              member: worker-3
              data:
                address: 10.0.0.3:7000
              weight: 1
              ttlMs: 30000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A member's lease.
                $ref: '#/components/schemas/MemberLeaseReply'
              example:
                name: workers
                member: worker-3
                generation: 8589934677
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/group-full-or-name-taken-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/groups/{name}/renew':
    post:
      tags:
        - Groups
      summary: Stay in a group
      description: 'The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. With `data` everybody sees that from now on. Any instance can do it.'
      operationId: renewMember
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: workers
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which member's lease to renew.
              $ref: '#/components/schemas/RenewMemberRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              ttlMs: 30000
              data:
                address: 10.0.0.3:7001
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A member's lease.
                $ref: '#/components/schemas/MemberLeaseReply'
              example:
                name: workers
                member: worker-3
                generation: 8589934677
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/groups/{name}/leave':
    post:
      tags:
        - Groups
      summary: Leave a group
      description: What the member worked on goes to the others.
      operationId: leaveGroup
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: workers
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to end.
              $ref: '#/components/schemas/ReleaseRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
        required: true
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/groups/{name}/assignment':
    post:
      tags:
        - Groups
      summary: Get your share of the work
      description: 'All members that call this share the partitions by their weights. Each partition is one member''s at a time, like an exclusive lock. Work on those in `assigned` as long as your lease lasts, and show their tokens to whatever you write to. Stop working on those in `revoked`, and then send them back as `released` of your next call: only then somebody else gets them. Call again within `syncAfterMs`, one call at a time; with `after` and `waitMs` the answer is held back until the assignment has changed. This does not renew the lease.'
      operationId: getAssignment
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: workers
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'A member asks what to work on, and sends back what it has given up.'
              $ref: '#/components/schemas/AssignmentRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              partitions: 64
              released:
                - partition: 7
                  fencingToken: 4294967301
              after: 8589934683
              waitMs: 0
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'What a member is to work on. Each partition is one member''s at a time, like an exclusive lock.'
                $ref: '#/components/schemas/AssignmentReply'
              example:
                generation: 8589934689
                partitions: 64
                assigned:
                  - partition: 3
                    fencingToken: 4294967301
                revoked:
                  - partition: 8
                    fencingToken: 4294967301
                syncAfterMs: 2000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/limit-mismatch-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/groups/{name}':
    delete:
      tags:
        - Groups
      summary: Remove a member
      description: 'Ends the member''s lease at once, whoever it is; it learns that as `lease-lost`, and its work goes to the others. It can join again.'
      operationId: removeMember
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: workers
        - name: member
          in: query
          description: The member. Required.
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: worker-3
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    get:
      tags:
        - Groups
      summary: See who is in a group
      description: 'Linearizable. With `waitMs` it is answered once there are as many `members` as asked for, and once something has changed since the generation `after`. The generation never falls; of a group in which nobody has been for a while it may rise although nothing has changed. When the time is over it is answered with what is so, but if there are too few members with a problem.'
      operationId: getGroup
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: workers
        - name: members
          in: query
          description: Answer once there are so many members.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int64
        - name: after
          in: query
          description: Answer once something has changed since this generation.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: 'How long to wait for that, in milliseconds.'
          schema:
            maximum: 600000
            minimum: 0
            type: integer
            format: int64
            default: 0
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: Who is there. A group that nobody ever joined looks like one that everybody has left.
                $ref: '#/components/schemas/GroupReply'
              example:
                name: workers
                generation: 8589934677
                members:
                  - member: worker-3
                    data:
                      address: 10.0.0.3:7000
                    weight: 1
                    joinedAt: '2026-01-31T09:15:00.000Z'
                    remainingMs: 21500
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/too-few-members-or-wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /v1/groups:
    get:
      tags:
        - Groups
      summary: List groups that have members
      description: 'Sorted by name, up to `limit` of those that begin with `prefix`, each with its first 100 members. `next` is what to give as `after` for the next page, null on the last one.'
      operationId: listGroups
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of groups that have members.
                $ref: '#/components/schemas/GroupListReply'
              example:
                items:
                  - name: workers
                    generation: 8589934677
                    members:
                      - member: worker-3
                        data:
                          address: 10.0.0.3:7000
                        weight: 1
                        joinedAt: '2026-01-31T09:15:00.000Z'
                        remainingMs: 21500
                next: workers
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/groups/{name}/events':
    get:
      tags:
        - Groups
      summary: Follow a group
      description: 'Server-sent events, as they happen: `joined`, `updated`, `left`, `expired`. A member that restarts is `updated`. The first event is `resync` with the state of the group, and so is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it. The stream does not end.'
      operationId: listenToGroup
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: workers
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event of an earlier stream.
          schema:
            type: string
      responses:
        '200':
          description: 'Events as they happen. The answer has no end while any can happen: read it as it comes.'
          content:
            text/event-stream:
              schema:
                type: string
              example: "event: resync\nid: 5f0c1a7e90b2-17\ndata: {\"name\":\"workers\",\"generation\":8589934676,\"members\":[]}\n\nevent: joined\nid: 5f0c1a7e90b2-18\ndata: {\"name\":\"workers\",\"member\":\"worker-3\",\"data\":{\"address\":\"10.0.0.3:7000\"},\"weight\":1}\n\n"
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /v1/counters:
    get:
      tags:
        - Counters
      summary: List counters
      description: 'Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one. Reflects every change acknowledged before; a page of counters is read in one request.'
      operationId: listCounters
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of counters.
                $ref: '#/components/schemas/CounterListReply'
              example:
                items:
                  - name: invoices
                    value: 43
                    version: 4294967402
                    modifiedAt: '2026-01-31T09:15:00.000Z'
                next: invoices
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/counters/{name}/increment':
    post:
      tags:
        - Counters
      summary: Add to a counter
      description: 'Creates the counter if it does not exist. `by: n` reserves the block `previous + 1` to `value` for the caller. A result out of `min` and `max`, or of 64 bits, is refused and changes nothing.'
      operationId: incrementCounter
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: invoices
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: What to add to a counter. Every member may be left out.
              $ref: '#/components/schemas/IncrementRequest'
            example:
              by: 1
              min: 0
              max: 1000000
              initial: 0
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What an increment did.
                $ref: '#/components/schemas/IncrementReply'
              example:
                name: invoices
                value: 43
                previous: 42
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/counter-out-of-range-or-idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/counters/{name}':
    get:
      tags:
        - Counters
      summary: 'Read a counter, or wait for a value'
      description: 'Linearizable. The ETag is strong and changes with every change of the counter. With `atLeast` or `atMost` it is answered once the counter is so; a value that it had for a moment only may be missed. With decrements that is a count-down latch. With `If-None-Match` it is 304 if the counter has not changed, and with `waitMs`, too, only when the time is over.'
      operationId: getCounter
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: invoices
        - name: atLeast
          in: query
          description: Answer once the counter is at least this.
          schema:
            type: integer
            format: int64
        - name: atMost
          in: query
          description: Answer once the counter is at most this.
          schema:
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: 'How long to wait for that, in milliseconds. A counter that does not exist is waited for, too.'
          schema:
            maximum: 600000
            minimum: 0
            type: integer
            format: int64
            default: 0
        - name: If-None-Match
          in: header
          description: The entity tags of what you have already.
          schema:
            type: string
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A counter.
                $ref: '#/components/schemas/CounterReply'
              example:
                name: invoices
                value: 43
                version: 4294967402
                modifiedAt: '2026-01-31T09:15:00.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/counter-out-of-range-or-wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    put:
      tags:
        - Counters
      summary: Set a counter
      description: 'Creates the counter if it does not exist. With `If-Match` only if it exists and has one of the entity tags, or any (`*`); with `If-None-Match: *` only if it does not exist.'
      operationId: setCounter
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: invoices
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: What to set a counter to.
              $ref: '#/components/schemas/SetCounterRequest'
            example:
              value: 42
        required: true
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A counter.
                $ref: '#/components/schemas/CounterReply'
              example:
                name: invoices
                value: 43
                version: 4294967402
                modifiedAt: '2026-01-31T09:15:00.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    delete:
      tags:
        - Counters
      summary: Remove a counter
      description: With `If-Match` only if it has one of the entity tags. The next increment creates it again; its version goes on rising.
      operationId: removeCounter
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: invoices
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/barriers/{name}/arrive':
    post:
      tags:
        - Barriers
      summary: Wait for the other participants
      description: 'Answered for all at once when the last of `parties` participants comes; the next generation begins by itself. A generation lets all of its participants through or none. A participant that comes twice in one generation counts once, and is there as long as one of its requests waits. Disconnecting withdraws it. While another principal is there under your name, you are told `name-taken`. Whoever may have lost the answer repeats the request with the same `Idempotency-Key`; without it they wait for the next generation.'
      operationId: arrive
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: start
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'Who has come to a barrier, and for how many others it waits.'
              $ref: '#/components/schemas/ArriveRequest'
            example:
              participant: w-1
              parties: 1
              waitMs: 50000
              data:
                address: 10.0.0.1:7000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: Participants who go on together; each of them is told the same.
                $ref: '#/components/schemas/GenerationReply'
              example:
                name: start
                generation: 4294967338
                parties: 1
                participants:
                  - participant: w-1
                    data:
                      address: 10.0.0.1:7000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/barrier-incomplete-or-limit-mismatch-or-name-taken-or-idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/barriers/{name}':
    get:
      tags:
        - Barriers
      summary: See who is at a barrier
      description: 'Linearizable. A barrier where nobody is is answered as well: barriers need no creation.'
      operationId: getBarrier
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: start
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: Who is at a barrier. One that nobody ever came to looks like one where nobody is.
                $ref: '#/components/schemas/BarrierReply'
              example:
                name: start
                generation: 4294967338
                parties: 3
                participants:
                  - participant: w-1
                    data:
                      address: 10.0.0.1:7000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    delete:
      tags:
        - Barriers
      summary: Send all away who wait at a barrier
      description: 'They are told `barrier-incomplete`, and the next generation begins. Also answered with 204 if nobody waited.'
      operationId: breakBarrier
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: start
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/barriers:
    get:
      tags:
        - Barriers
      summary: List barriers at which somebody waits
      description: 'Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.'
      operationId: listBarriers
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of barriers at which somebody waits.
                $ref: '#/components/schemas/BarrierListReply'
              example:
                items:
                  - name: start
                    parties: 3
                    arrived:
                      - w-1
                next: start
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/barriers/{name}/open':
    post:
      tags:
        - Barriers
      summary: Let all go on who wait at a barrier
      description: 'They go on as if the others had come: `parties` of their answer is how many they are. The next generation begins. Also answered with 204 if nobody waited.'
      operationId: openBarrier
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: start
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/barriers/{name}/events':
    get:
      tags:
        - Barriers
      summary: Follow a barrier
      description: 'Server-sent events, as they happen: `arrived`, `left`, `opened`, `broken`. The first event is `resync` with the state of the barrier, and so is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it. The stream does not end.'
      operationId: listenToBarrier
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: start
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event of an earlier stream.
          schema:
            type: string
      responses:
        '200':
          description: 'Events as they happen. The answer has no end while any can happen: read it as it comes.'
          content:
            text/event-stream:
              schema:
                type: string
              example: "event: resync\nid: 5f0c1a7e90b2-17\ndata: {\"name\":\"start\",\"generation\":null,\"parties\":null,\"participants\":[]}\n\nevent: arrived\nid: 5f0c1a7e90b2-18\ndata: {\"name\":\"start\",\"participant\":\"w-1\"}\n\n"
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/config/{name}':
    put:
      tags:
        - Configuration
      summary: Set a configuration key
      description: 'The body is kept as it is, up to 32 MiB: `curl -T app.json`. With `If-Match` only if the key has one of the entity tags, or any (`*`); with `If-None-Match: *` only if it does not exist. Answered with 201 if it did not. Without a content type a body counts as `application/json` if it is, and else as `application/octet-stream`. With `leaseId` the key goes with that lease; each change says anew whether it does.'
      operationId: putConfig
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: app.shop
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: comment
          in: query
          description: 'Why, for the history.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
        - name: leaseId
          in: query
          description: 'A lease of your own: the key goes in the moment in which that ends. At most 100 keys a lease.'
          schema:
            maxLength: 512
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema: { }
            example:
              colour: red
          '*/*':
            schema:
              type: string
              format: binary
        required: true
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A version of a configuration key.
                $ref: '#/components/schemas/ConfigReply'
              example:
                key: app.shop
                version: 3
                size: 17
                contentType: application/json
                modifiedAt: '2026-01-31T09:15:00.000Z'
                modifiedBy: 10.0.0.7
                comment: more colour
        '201':
          description: Created
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A version of a configuration key.
                $ref: '#/components/schemas/ConfigReply'
              example:
                key: app.shop
                version: 3
                size: 17
                contentType: application/json
                modifiedAt: '2026-01-31T09:15:00.000Z'
                modifiedBy: 10.0.0.7
                comment: more colour
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    get:
      tags:
        - Configuration
      summary: 'Get a configuration key, or wait for a change of it'
      description: 'Linearizable; the body as it was put. With `If-None-Match` it is 304 if nothing has changed, and with `waitMs`, too, only when the time is over: a long poll that misses no change. A removal is one, and answers 404 at once. A key that you have never seen and that does not exist is waited for. An earlier version has an entity tag of its own, on which the key cannot be changed.'
      operationId: getConfig
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: app.shop
        - name: version
          in: query
          description: An earlier version; the history tells which are kept.
          schema:
            minimum: 1
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: 'How long to wait for a change, in milliseconds.'
          schema:
            maximum: 600000
            minimum: 0
            type: integer
            format: int64
            default: 0
        - name: If-None-Match
          in: header
          description: The entity tags of what you have already.
          schema:
            type: string
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The state, as a strong entity tag.'
              schema:
                type: string
            X-Config-Version:
              description: Counts from 1 for the key's life.
              schema:
                type: string
          content:
            application/octet-stream:
              schema:
                type: string
                description: 'A request whose body may be anything, and is kept as it is.'
                format: binary
              example: '{ "colour": "red" }'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    delete:
      tags:
        - Configuration
      summary: Remove a configuration key
      description: With its history. With `If-Match` only if it has one of the entity tags.
      operationId: removeConfig
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: app.shop
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/config/{name}/history':
    get:
      tags:
        - Configuration
      summary: List the versions of a configuration key
      description: 'The last 20 at least, newest first. `GET` with `?version=` has their bodies.'
      operationId: getConfigHistory
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: app.shop
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: The versions of a configuration key that are kept.
                $ref: '#/components/schemas/ConfigHistoryReply'
              example:
                items:
                  - key: app.shop
                    version: 3
                    size: 17
                    contentType: application/json
                    modifiedAt: '2026-01-31T09:15:00.000Z'
                    modifiedBy: 10.0.0.7
                    comment: more colour
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/config/{name}/rollback':
    post:
      tags:
        - Configuration
      summary: Make an earlier version the newest one
      description: 'Its body is put again, as a version of its own. With `If-Match` only if the key has one of the entity tags.'
      operationId: rollBackConfig
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: app.shop
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which version of a configuration key is to be the newest one.
              $ref: '#/components/schemas/RollbackRequest'
            example:
              version: 1
        required: true
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A version of a configuration key.
                $ref: '#/components/schemas/ConfigReply'
              example:
                key: app.shop
                version: 3
                size: 17
                contentType: application/json
                modifiedAt: '2026-01-31T09:15:00.000Z'
                modifiedBy: 10.0.0.7
                comment: more colour
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/config:
    get:
      tags:
        - Configuration
      summary: 'List configuration keys, or follow them'
      description: 'Sorted by name, up to `limit` of those that begin with `prefix`, all as they were at one moment; with `values=true` each with its body, if that has up to 512 KiB, and the page ends early at 4 MiB. `next` is what to give as `after` for the next page, null on the last one. With `Accept: text/event-stream` the answer is a stream of server-sent events: `set`, `removed`, and `resync` with all keys, which comes first and wherever some may be missing. These have no bodies.'
      operationId: listConfig
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
        - name: values
          in: query
          description: 'Whether to list the bodies, too.'
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: 'A page of configuration keys, all as they were at one moment.'
                $ref: '#/components/schemas/ConfigListReply'
              example:
                items:
                  - key: app.shop
                    version: 3
                    size: 17
                    contentType: application/json
                    modifiedAt: '2026-01-31T09:15:00.000Z'
                    modifiedBy: 10.0.0.7
                    comment: more colour
                    etag: '"4294967338"'
                    value:
                      colour: red
                next: app.shop
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/once/{name}':
    post:
      tags:
        - Once
      summary: 'Get a value, or the task to compute it'
      description: 'Answers with the value if there is one that is still good. If not, exactly one caller becomes the loader, and all others get the value as soon as it publishes one. A loader whose lease ends, or who gives it back, is followed by the next who waits.'
      operationId: getOnce
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: prices
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: How to get a value that one computes for all. Every member may be left out.
              $ref: '#/components/schemas/LoadRequest'
            example:
              ttlMs: 30000
              waitMs: 10000
              owner: shop-2
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'The value, or the task to compute it. Members that the role has not are left out.'
                $ref: '#/components/schemas/OnceReply'
              example:
                key: prices
                role: reader
                value:
                  apple: 0.4
                ageMs: 1500
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/not-loaded-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    put:
      tags:
        - Once
      summary: Publish a value
      description: 'Everybody who waits gets it, and the loader''s lease is over. A loader whose lease has ended is refused, and nothing changes.'
      operationId: publishOnce
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: prices
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: The value that a loader has computed.
              $ref: '#/components/schemas/PublishRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              value:
                apple: 0.4
              ttlMs: 60000
        required: true
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    delete:
      tags:
        - Once
      summary: Make a value stale
      description: 'Who asks next computes it anew. A loader under way has lost its lease: it may have read what is old now.'
      operationId: removeOnce
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: prices
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/once/{name}/renew':
    post:
      tags:
        - Once
      summary: Renew the loader's lease
      description: 'The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request.'
      operationId: renewOnce
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: prices
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to renew.
              $ref: '#/components/schemas/RenewRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
              ttlMs: 30000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'A lease on a lock, granted or renewed.'
                $ref: '#/components/schemas/LeaseReply'
              example:
                name: prices
                leaseId: tNRVu0LiKB2FjTlGmqxuYA
                fencingToken: 4294967338
                mode: exclusive
                owner: shop-2
                ttlMs: 30000
                waitedMs: 0
                acquiredAt: '2026-01-31T09:15:00.000Z'
                expiresAt: '2026-01-31T09:15:30.000Z'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/once/{name}/release':
    post:
      tags:
        - Once
      summary: Give up computing a value
      description: The next who waits becomes the loader.
      operationId: releaseOnce
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: prices
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which lease to end.
              $ref: '#/components/schemas/ReleaseRequest'
            example:
              leaseId: tNRVu0LiKB2FjTlGmqxuYA
        required: true
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/rate-limits/{name}/take':
    post:
      tags:
        - Rate limits
      summary: Take from a rate limit
      description: 'No window of `windowMs` has more than `limit`, wherever it begins, over all instances. With `period` the windows are the days or months of `timeZone`. With `burst` the limit refills steadily, `limit` each `windowMs`, up to `burst`: any window then has at most `limit` + `burst`. The figures of each request count, so a raised limit helps at once; what was taken stays when they change. Nothing has to be set up. `cost: 0` only looks. Disconnecting while waiting gives back what was taken, unless the request has a key, or others wait behind it.'
      operationId: takeRateLimit
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mail
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'What to take from a rate limit, and how much that lets through. The figures of each request count; what was taken stays when they change.'
              $ref: '#/components/schemas/TakeRateLimitRequest'
            example:
              cost: 1
              limit: 100
              windowMs: 60000
              waitMs: 0
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
            RateLimit:
              description: 'By limit what is left (`r`), and in how many seconds it is full again (`t`).'
              schema:
                type: string
            RateLimit-Policy:
              description: 'By limit how much may be taken (`q`) in how many seconds (`w`, left out for periods of the calendar).'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What was taken from a rate limit.
                $ref: '#/components/schemas/TakeRateLimitReply'
              example:
                name: mail
                allowed: true
                remaining: 99
                retryAfterMs: 0
                resetMs: 60000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/rate-limited-or-quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/rate-limits/take:
    post:
      tags:
        - Rate limits
      summary: Take from several rate limits
      description: 'From all of them, or from none. The problem of a refusal names the first one that has not enough.'
      operationId: takeRateLimits
      parameters:
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'What to take from several rate limits: from all of them, or from none.'
              $ref: '#/components/schemas/TakeRateLimitsRequest'
            example:
              limits:
                - name: mail
                  limit: 100
                  windowMs: 60000
                - name: mail.example.com
                  cost: 1
                  limit: 10
                  windowMs: 60000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
            RateLimit:
              description: 'By limit what is left (`r`), and in how many seconds it is full again (`t`).'
              schema:
                type: string
            RateLimit-Policy:
              description: 'By limit how much may be taken (`q`) in how many seconds (`w`, left out for periods of the calendar).'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What was taken from several rate limits.
                $ref: '#/components/schemas/TakeRateLimitsReply'
              example:
                limits:
                  - name: mail
                    allowed: true
                    remaining: 99
                    retryAfterMs: 0
                    resetMs: 60000
                  - name: mail.example.com
                    allowed: true
                    remaining: 9
                    retryAfterMs: 0
                    resetMs: 60000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/rate-limited-or-quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/rate-limits/{name}/give-back':
    post:
      tags:
        - Rate limits
      summary: Give back to a rate limit
      description: 'What was taken and not used can be taken again, at once, by those who wait first. More than what was taken does no harm.'
      operationId: giveBackRateLimit
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mail
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: What was taken from a rate limit and not used.
              $ref: '#/components/schemas/GiveBackRateLimitRequest'
            example:
              cost: 1
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/rate-limits/{name}':
    get:
      tags:
        - Rate limits
      summary: Read a rate limit
      description: 'Linearizable; under the figures of the last request. A limit that is full is forgotten after a while, and is 404 then.'
      operationId: getRateLimit
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mail
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: 'A rate limit, under the figures of the last request.'
                $ref: '#/components/schemas/RateLimitReply'
              example:
                name: mail
                limit: 100
                windowMs: 60000
                burst: 100
                remaining: 99
                resetMs: 60000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    delete:
      tags:
        - Rate limits
      summary: Forget what was taken from a rate limit
      description: 'It is full then. Those who wait have their turns sooner, in the same order, and get it first. Also answered with 204 if it was full before.'
      operationId: resetRateLimit
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mail
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/rate-limits:
    get:
      tags:
        - Rate limits
      summary: List rate limits
      description: 'Those from which something was taken lately, sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.'
      operationId: listRateLimits
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of rate limits that are not full.
                $ref: '#/components/schemas/RateLimitListReply'
              example:
                items:
                  - name: mail
                    limit: 100
                    windowMs: 60000
                    burst: 100
                    remaining: 99
                    resetMs: 60000
                next: mail
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/fences/{name}/pass':
    post:
      tags:
        - Fences
      summary: Pass a fence
      description: 'Refused if a higher token has ever passed. Do it right before each write to the resource: this keeps out who comes late, not who pauses in between. Not for semaphores, whose holders'' tokens differ. A fence is made by the first one who passes, and remembers until it is removed.'
      operationId: passFence
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: archive
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Who wants to write to a resource.
              $ref: '#/components/schemas/PassRequest'
            example:
              fencingToken: 4294967338
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A fence.
                $ref: '#/components/schemas/FenceReply'
              example:
                resource: archive
                highest: 4294967338
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/stale-token-or-idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/fences/{name}':
    get:
      tags:
        - Fences
      summary: Read a fence
      description: Linearizable.
      operationId: getFence
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: archive
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A fence.
                $ref: '#/components/schemas/FenceReply'
              example:
                resource: archive
                highest: 4294967338
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    delete:
      tags:
        - Fences
      summary: Remove a fence
      description: 'It forgets the highest token: any token may pass again. For resources that are gone.'
      operationId: removeFence
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: archive
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/fences:
    get:
      tags:
        - Fences
      summary: List fences
      description: 'Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.'
      operationId: listFences
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of fences.
                $ref: '#/components/schemas/FenceListReply'
              example:
                items:
                  - resource: archive
                    highest: 4294967338
                next: archive
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /v1/queues:
    get:
      tags:
        - Queues
      summary: List queues
      description: 'Sorted by name, up to `limit` of those that begin with `prefix`, each as it is read by itself. `next` is what to give as `after` for the next page, null on the last one. Reflects every change acknowledged before; a queue that comes or goes meanwhile may be missing.'
      operationId: listQueues
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of queues.
                $ref: '#/components/schemas/QueueListReply'
              example:
                items:
                  - name: mails
                    ready: 12
                    delayed: 0
                    leased: 3
                    deadLettered: 1
                    oldestAgeMs: 4200
                    paused: false
                    settings:
                      maxLength: 100000
                      maxDeliveries: 5
                      backoffMs: 1000
                      maxBackoffMs: 300000
                      onDeadLetter: continue
                      deduplicate: window
                      deduplicationWindowMs: 300000
                next: mails
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/queues/{name}':
    get:
      tags:
        - Queues
      summary: Read the state of a queue
      description: 'Counts what is there, dead letters included. Reflects every change acknowledged before. The ETag is that of the settings, so that `If-None-Match` tells whether these have changed.'
      operationId: getQueue
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: If-None-Match
          in: header
          description: The entity tags of what you have already.
          schema:
            type: string
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A queue.
                $ref: '#/components/schemas/QueueReply'
              example:
                name: mails
                ready: 12
                delayed: 0
                leased: 3
                deadLettered: 1
                oldestAgeMs: 4200
                paused: false
                settings:
                  maxLength: 100000
                  maxDeliveries: 5
                  backoffMs: 1000
                  maxBackoffMs: 300000
                  onDeadLetter: continue
                  deduplicate: window
                  deduplicationWindowMs: 300000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    put:
      tags:
        - Queues
      summary: Set the settings of a queue
      description: 'Creates the queue if it does not exist. What is left out gets its default. Holds for messages that are there already, too. With `If-Match` only if the present settings have one of the entity tags, or there is a queue (`*`); with `If-None-Match: *` only if there is none.'
      operationId: setQueue
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: The settings of a queue. What is left out gets its default.
              $ref: '#/components/schemas/SetQueueRequest'
            example:
              maxLength: 100000
              maxDeliveries: 5
              backoffMs: 1000
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A queue.
                $ref: '#/components/schemas/QueueReply'
              example:
                name: mails
                ready: 12
                delayed: 0
                leased: 3
                deadLettered: 1
                oldestAgeMs: 4200
                paused: false
                settings:
                  maxLength: 100000
                  maxDeliveries: 5
                  backoffMs: 1000
                  maxBackoffMs: 300000
                  onDeadLetter: continue
                  deduplicate: window
                  deduplicationWindowMs: 300000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    delete:
      tags:
        - Queues
      summary: Remove a queue
      description: 'With all its messages, dead letters and settings. Leases on its messages end at once. The next message creates the queue again. With `If-Match` only if the settings have one of the entity tags.'
      operationId: removeQueue
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: If-Match
          in: header
          description: '`*`, or entity tags of which the present one must be one.'
          schema:
            type: string
        - name: If-None-Match
          in: header
          description: '`*`: there must be nothing yet.'
          schema:
            enum:
              - '*'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '412':
          $ref: '#/components/responses/precondition-failed'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/enqueue':
    post:
      tags:
        - Queues
      summary: Put messages into a queue
      description: 'One message as `body` with what goes with it, or up to 100 as `messages`, all or none of them. A queue is created by its first message. One that has `maxLength` messages takes no more.'
      operationId: enqueueMessages
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'One message (`body` and what goes with it), or up to 100 at once, all or nothing (`messages`), which excludes all other members.'
              $ref: '#/components/schemas/EnqueueRequest'
            example:
              body:
                invoice: 1017
              priority: 5
              deduplicationKey: invoice-1017
        required: true
      responses:
        '201':
          description: Created
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: The ids of the messages that were put into the queue.
                $ref: '#/components/schemas/EnqueueReply'
              example:
                messageId: 6d0e2c97b1f04a35-5-42
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/queue-full-or-idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/dequeue':
    post:
      tags:
        - Queues
      summary: Lease messages
      description: 'Leases the messages that are first: those of higher priority, then in the order they came, waiting for a first one within `waitMs`. Acknowledge each when its work is done; one that is not acknowledged within `leaseMs` comes back at its old place. No message in time is an empty list, not an error; `paused` then tells whether the queue is paused. Fewer than `max` come if their bodies have more than 4 MiB.'
      operationId: dequeueMessages
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: How many messages to lease. Every member may be left out.
              $ref: '#/components/schemas/DequeueRequest'
            example:
              max: 1
              waitMs: 0
              leaseMs: 30000
              owner: mailer-2
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: Leased messages.
                $ref: '#/components/schemas/DequeueReply'
              example:
                messages:
                  - messageId: 6d0e2c97b1f04a35-5-42
                    leaseId: c45762d307ab6fa7b4794dcc50f1ab6c-6d0e2c97b1f04a35-5-42
                    body:
                      invoice: 1017
                    priority: 5
                    deliveryCount: 1
                    enqueuedAt: '2026-01-31T09:15:00.000Z'
                    leaseMs: 30000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/ack':
    post:
      tags:
        - Queues
      summary: Acknowledge messages
      description: 'Removes the messages for good. Leases that had ended are listed as lost; if there is but one and it had ended, that is a 410 with the same list.'
      operationId: ackMessages
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which deliveries are done with.
              $ref: '#/components/schemas/AckRequest'
            example:
              leaseIds:
                - c45762d307ab6fa7b4794dcc50f1ab6c-6d0e2c97b1f04a35-5-42
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What an acknowledgement did.
                $ref: '#/components/schemas/AckReply'
              example:
                acked: 1
                lost: [ ]
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/nack':
    post:
      tags:
        - Queues
      summary: Give messages back
      description: 'The messages are ready again at their old places, at once or after `delayMs`; those that were delivered `maxDeliveries` times become dead letters. The `reason` stays with them. Lost leases are returned as by ack.'
      operationId: nackMessages
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which deliveries could not be processed.
              $ref: '#/components/schemas/NackRequest'
            example:
              leaseIds:
                - c45762d307ab6fa7b4794dcc50f1ab6c-6d0e2c97b1f04a35-5-42
              delayMs: 5000
              reason: no such address
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What giving back did.
                $ref: '#/components/schemas/NackReply'
              example:
                nacked: 1
                lost: [ ]
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/extend':
    post:
      tags:
        - Queues
      summary: Extend leases
      description: 'The leases begin anew and last `leaseMs`, counted from the sending of the request. Lost leases are returned as by ack.'
      operationId: extendMessages
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which leases are to last longer.
              $ref: '#/components/schemas/ExtendRequest'
            example:
              leaseIds:
                - c45762d307ab6fa7b4794dcc50f1ab6c-6d0e2c97b1f04a35-5-42
              leaseMs: 60000
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What an extension did.
                $ref: '#/components/schemas/ExtendReply'
              example:
                extended: 1
                lost: [ ]
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/pause':
    post:
      tags:
        - Queues
      summary: Pause a queue
      description: 'From the answer on it hands out no messages, on no instance, until it is resumed. It takes messages, and what consumers have they can acknowledge.'
      operationId: pauseQueue
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A queue.
                $ref: '#/components/schemas/QueueReply'
              example:
                name: mails
                ready: 12
                delayed: 0
                leased: 3
                deadLettered: 1
                oldestAgeMs: 4200
                paused: true
                settings:
                  maxLength: 100000
                  maxDeliveries: 5
                  backoffMs: 1000
                  maxBackoffMs: 300000
                  onDeadLetter: continue
                  deduplicate: window
                  deduplicationWindowMs: 300000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/resume':
    post:
      tags:
        - Queues
      summary: Resume a queue
      description: It hands out messages again. Consumers that wait get them at once.
      operationId: resumeQueue
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A queue.
                $ref: '#/components/schemas/QueueReply'
              example:
                name: mails
                ready: 12
                delayed: 0
                leased: 3
                deadLettered: 1
                oldestAgeMs: 4200
                paused: false
                settings:
                  maxLength: 100000
                  maxDeliveries: 5
                  backoffMs: 1000
                  maxBackoffMs: 300000
                  onDeadLetter: continue
                  deduplicate: window
                  deduplicationWindowMs: 300000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/events':
    get:
      tags:
        - Queues
      summary: Follow a queue
      description: 'Server-sent events, as they happen: `dead-lettered`, with the id of the message that was delivered too often. The first event is `resync` with the state of the queue, and so is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it. The stream does not end.'
      operationId: listenToQueue
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event of an earlier stream.
          schema:
            type: string
      responses:
        '200':
          description: 'Events as they happen. The answer has no end while any can happen: read it as it comes.'
          content:
            text/event-stream:
              schema:
                type: string
              example: "event: resync\nid: 5f0c1a7e90b2-17\ndata: {\"name\":\"mails\",\"ready\":12,\"delayed\":0,\"leased\":3,\"deadLettered\":0,\"oldestAgeMs\":4200,\"paused\":false,\"settings\":{\"maxLength\":100000,\"maxDeliveries\":5,\"backoffMs\":1000,\"maxBackoffMs\":300000,\"onDeadLetter\":\"continue\",\"deduplicate\":\"window\",\"deduplicationWindowMs\":300000}}\n\nevent: dead-lettered\nid: 5f0c1a7e90b2-18\ndata: {\"name\":\"mails\",\"messageId\":\"6d0e2c97b1f04a35-5-42\"}\n\n"
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/queues/{name}/messages':
    get:
      tags:
        - Queues
      summary: Look at messages
      description: 'Shows messages without leasing them, in the order in which they leave. `next` is what to give as `after` for the next page, null on the last one; a page ends early when its bodies have more than 4 MiB. Lease ids are never shown.'
      operationId: listMessages
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: state
          in: query
          description: In which state.
          schema:
            enum:
              - ready
              - delayed
              - leased
              - dead
            type: string
            default: ready
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The message behind which to begin: `next` of the page before.'
          schema:
            pattern: '^([0-9a-f]{16}-[0-9]-[0-9]{1,19}(-[0-9]{1,19}(-[0-9a-f]{16})?)?)?$'
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: 'Messages of a queue, in the order in which they leave.'
                $ref: '#/components/schemas/QueueMessagesReply'
              example:
                items:
                  - messageId: 6d0e2c97b1f04a35-5-42
                    state: dead
                    body:
                      invoice: 1017
                    priority: 5
                    deliveryCount: 5
                    enqueuedAt: '2026-01-31T09:15:00.000Z'
                    deliveries:
                      - at: '2026-01-31T09:16:00.000Z'
                        ended: nacked
                        owner: mailer-2
                        reason: no such address
                next: null
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/queues/{name}/messages/{messageId}':
    get:
      tags:
        - Queues
      summary: Look at a message
      description: 'Whatever its state is, dead letters included. Tells who got it so far, and why they gave it back. Reflects every change acknowledged before.'
      operationId: getMessage
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: messageId
          in: path
          description: The message's id.
          required: true
          schema:
            minLength: 1
            type: string
          example: 6d0e2c97b1f04a35-5-42
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A message as it is in the queue.
                $ref: '#/components/schemas/QueueMessageReply'
              example:
                messageId: 6d0e2c97b1f04a35-5-42
                state: dead
                body:
                  invoice: 1017
                priority: 5
                deliveryCount: 5
                enqueuedAt: '2026-01-31T09:15:00.000Z'
                deliveries:
                  - at: '2026-01-31T09:16:00.000Z'
                    ended: nacked
                    owner: mailer-2
                    reason: no such address
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/message-not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    patch:
      tags:
        - Queues
      summary: Deliver a message at another time
      description: 'With `delayMs` now or later, also a dead letter, whose deliveries are then counted anew. With `priority` sooner or later than others. Answers with the message as it is then; with 204 if somebody has processed it since.'
      operationId: changeMessage
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: messageId
          in: path
          description: The message's id.
          required: true
          schema:
            minLength: 1
            type: string
          example: 6d0e2c97b1f04a35-5-42
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: What is to be different about a message; at least one member.
              $ref: '#/components/schemas/ChangeMessageRequest'
            example:
              delayMs: 0
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A message as it is in the queue.
                $ref: '#/components/schemas/QueueMessageReply'
              example:
                messageId: 6d0e2c97b1f04a35-5-42
                state: ready
                body:
                  invoice: 1017
                priority: 5
                deliveryCount: 5
                enqueuedAt: '2026-01-31T09:15:00.000Z'
                deliveries:
                  - at: '2026-01-31T09:16:00.000Z'
                    ended: nacked
                    owner: mailer-2
                    reason: no such address
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/message-not-found'
        '409':
          $ref: '#/components/responses/message-leased-or-idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    delete:
      tags:
        - Queues
      summary: Remove a message
      description: 'Whatever its state is. While a consumer has it only with `force`: their `ack` then finds the lease lost.'
      operationId: removeMessage
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: messageId
          in: path
          description: The message's id.
          required: true
          schema:
            minLength: 1
            type: string
          example: 6d0e2c97b1f04a35-5-42
        - name: force
          in: query
          description: Also while somebody has it.
          schema:
            type: boolean
            default: false
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/message-not-found'
        '409':
          $ref: '#/components/responses/message-leased-or-idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/redrive':
    post:
      tags:
        - Queues
      summary: Put dead letters back
      description: 'Those named, or up to `max` of them, are ready again, at their old places and as if they had never been delivered.'
      operationId: redriveMessages
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which dead letters to put back. Every member may be left out.
              $ref: '#/components/schemas/RedriveRequest'
            example:
              max: 1000
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What a redrive did.
                $ref: '#/components/schemas/RedriveReply'
              example:
                redriven: 3
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1/queues/{name}/purge':
    post:
      tags:
        - Queues
      summary: Remove many messages
      description: 'All that are in the state when their turn comes. What consumers have stays, and so do the queue and its settings.'
      operationId: purgeMessages
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: mails
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: Which messages to remove.
              $ref: '#/components/schemas/PurgeRequest'
            example:
              state: dead
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What a purge did.
                $ref: '#/components/schemas/PurgeReply'
              example:
                purged: 3
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/schedules:
    get:
      tags:
        - Schedules
      summary: List schedules
      description: 'Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.'
      operationId: listSchedules
      parameters:
        - name: prefix
          in: query
          description: What names must begin with.
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: after
          in: query
          description: 'The name after which to begin: `next` of the page before.'
          schema:
            maxLength: 200
            pattern: '^([^\x00-,./;-?\[-^`{-\x7F]([^\x00-,/;-?\[-^`{-\x7F]|/)*)?$'
            type: string
        - name: delimiter
          in: query
          description: '`/` lists one level, like a folder: `prefixes` has what goes on below it.'
          schema:
            enum:
              - /
            type: string
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A page of schedules.
                $ref: '#/components/schemas/ScheduleListReply'
              example:
                items:
                  - name: nightly
                    queue: reports
                    message:
                      body:
                        report: sales
                    cron: 30 2 * * *
                    timeZone: Europe/Berlin
                    missed: once
                    nextAt: '2026-02-01T01:30:00.000Z'
                    lastAt: '2026-01-31T01:30:00.000Z'
                    lastMessageId: 6d0e2c97b1f04a35-0-42
                next: nightly
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  '/v1/schedules/{name}':
    get:
      tags:
        - Schedules
      summary: Read a schedule
      description: Linearizable.
      operationId: getSchedule
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: nightly
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: A schedule.
                $ref: '#/components/schemas/ScheduleReply'
              example:
                name: nightly
                queue: reports
                message:
                  body:
                    report: sales
                cron: 30 2 * * *
                timeZone: Europe/Berlin
                missed: once
                nextAt: '2026-02-01T01:30:00.000Z'
                lastAt: '2026-01-31T01:30:00.000Z'
                lastMessageId: 6d0e2c97b1f04a35-0-42
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    put:
      tags:
        - Schedules
      summary: Set a schedule
      description: 'Creates the schedule, or replaces it. If its times stay the same, `nextAt` does, too, so that a program can set it at each of its starts. Times are those of ZooKeeper''s clock. The caller needs permission to use the queue.'
      operationId: setSchedule
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: nightly
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'What to enqueue where, and when: at the times of `cron` in `timeZone`, or every `everyMs`.'
              $ref: '#/components/schemas/SetScheduleRequest'
            example:
              queue: reports
              message:
                body:
                  report: sales
              cron: 30 2 * * *
              timeZone: Europe/Berlin
              missed: once
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A schedule.
                $ref: '#/components/schemas/ScheduleReply'
              example:
                name: nightly
                queue: reports
                message:
                  body:
                    report: sales
                cron: 30 2 * * *
                timeZone: Europe/Berlin
                missed: once
                nextAt: '2026-02-01T01:30:00.000Z'
                lastAt: '2026-01-31T01:30:00.000Z'
                lastMessageId: 6d0e2c97b1f04a35-0-42
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    delete:
      tags:
        - Schedules
      summary: Remove a schedule
      description: Messages that it has enqueued stay in their queue.
      operationId: removeSchedule
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: nightly
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
        - name: reason
          in: query
          description: 'Why, for the log.'
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
      responses:
        '204':
          description: No Content
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/transactions:
    post:
      tags:
        - Transactions
      summary: Change several things at once
      description: 'If all conditions of `if` hold, `then` is done, otherwise `else`: all of it in one ZooKeeper transaction. So a consumer acknowledges its message, counts it and stores its result at once, and only while it still holds its lock. Operations act in order, each on what those before it left. One that is refused undoes all: the answer is its own problem, with `index`. A transaction of nothing but reads shows one moment.'
      operationId: runTransaction
      parameters:
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: 'What to do at once, and on what conditions.'
              $ref: '#/components/schemas/TransactionRequest'
            example:
              if:
                - counter: stock
                  atLeast: 0
              then:
                - increment:
                    counter: stock
                    by: -1
                - enqueue:
                    queue: orders
                    body:
                      item: 7
              else:
                - setCounter:
                    counter: stock
                    value: 10
                - putConfig:
                    key: shop.open
                    value: true
                - read:
                    config: shop.colour
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What a transaction did.
                $ref: '#/components/schemas/TransactionReply'
              example:
                succeeded: true
                results:
                  - name: stock
                    value: 9
                    previous: 10
                  - messageId: 5c1e0f7a9b3d2846-5-0000000001
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/counter-out-of-range-or-stale-token-or-queue-full-or-idempotency-in-progress-or-wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /v1/idempotency/forget:
    post:
      tags:
        - Idempotency
      summary: Forget settled requests
      description: 'Each change under an `Idempotency-Key` is remembered for ten minutes at least, and that takes room. Programs that make hundreds of changes a second give the room back: they collect what `Idempotency-Record` says in the answers, and send a thousand of them at once. Only for requests that were sent once and answered: a repetition that is still on its way would be carried out again. Each caller can have its own requests forgotten only.'
      operationId: forgetRequests
      requestBody:
        content:
          application/json:
            schema:
              description: 'Which requests under keys are settled, so that nothing need be remembered of them.'
              $ref: '#/components/schemas/ForgetRequest'
            example:
              records:
                - 4f1Zk3pS0aVQyq8mJxE7dT2Lwq0aV3pSyE7dT
        required: true
      responses:
        '204':
          description: No Content
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/terraform/{name}':
    get:
      tags:
        - Terraform
      summary: Get a state of Terraform
      description: 'The state `shop` is the configuration key `terraform:shop`: `/v1/config/terraform:shop/history` lists its earlier versions.'
      operationId: getTerraformState
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: shop
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The state, as a strong entity tag.'
              schema:
                type: string
            X-Config-Version:
              description: Counts from 1 for the key's life.
              schema:
                type: string
          content:
            application/octet-stream:
              schema:
                type: string
                description: 'A request whose body may be anything, and is kept as it is.'
                format: binary
              example: '{ "version": 4, "serial": 1, "lineage": "335ddd42-9427-f8dd-6f52-f5c0dd95bce2", "outputs": {}, "resources": [] }'
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '404':
          $ref: '#/components/responses/not-found'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
    post:
      tags:
        - Terraform
      summary: Write a state of Terraform
      description: 'With `ID`, that of a lock, only as long as this lock is held. Without it only if nobody holds one. Terraform takes the lock with the methods `LOCK` and `UNLOCK` on the same path, of which this document cannot tell. The state `shop` has the lock `terraform:shop`: `/v1/locks/terraform:shop` shows who has it.'
      operationId: putTerraformState
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: shop
        - name: ID
          in: query
          description: The ID of a lock that Terraform has taken.
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
            type: string
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema: { }
            example:
              version: 4
              serial: 1
              lineage: 335ddd42-9427-f8dd-6f52-f5c0dd95bce2
              outputs: { }
              resources: [ ]
          '*/*':
            schema:
              type: string
              format: binary
        required: true
      responses:
        '200':
          description: OK
          headers:
            ETag:
              description: 'The version, as a strong entity tag.'
              schema:
                type: string
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: A version of a configuration key.
                $ref: '#/components/schemas/ConfigReply'
              example:
                key: terraform:shop
                version: 3
                size: 112
                contentType: application/json
                modifiedAt: '2026-01-31T09:15:00.000Z'
                modifiedBy: 10.0.0.7
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/wrong-kind'
        '410':
          $ref: '#/components/responses/lease-lost'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '423':
          $ref: '#/components/responses/state-locked'
        '429':
          $ref: '#/components/responses/quota-exceeded-or-too-many-waiters'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining-or-idempotency-in-progress'
        '504':
          $ref: '#/components/responses/outcome-unknown'
    delete:
      tags:
        - Terraform
      summary: Remove a state of Terraform
      description: 'With its history, even if somebody has the lock. It is no error if there is none.'
      operationId: removeTerraformState
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: shop
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: 'Tells that a configuration key is gone; the data of the event `removed`, too.'
                $ref: '#/components/schemas/ConfigRemovedReply'
              example:
                key: terraform:shop
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1.0-alpha1/lock/{name}':
    post:
      tags:
        - Dapr
      summary: Lock a resource as with Dapr
      description: 'The path names the store. The lock `store:resource` is one like all others: `GET /v1/locks/store:resource` shows who has it. Dapr''s locks can be neither waited for nor renewed; `POST /v1/locks/{name}/acquire` can do both.'
      operationId: lockForDapr
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: lockstore
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: What a program of Dapr wants to lock.
              $ref: '#/components/schemas/DaprLockRequest'
            example:
              resourceId: report
              lockOwner: billing-7
              expiryInSeconds: 60
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: Whether a program of Dapr got a lock.
                $ref: '#/components/schemas/DaprLockReply'
              example:
                success: true
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  '/v1.0-alpha1/unlock/{name}':
    post:
      tags:
        - Dapr
      summary: Unlock a resource as with Dapr
      description: 'Ends only what was locked with Dapr''s API, by a caller with the same key or name. Status 0: it is unlocked. 1: it was not locked. 2: another owner has it.'
      operationId: unlockForDapr
      parameters:
        - name: name
          in: path
          description: The name. Slashes in it are written `%2F`.
          required: true
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
          example: lockstore
        - name: Idempotency-Key
          in: header
          description: 'A key of your own choice, new for every request. Repeated with the same key within 10 minutes, the request is not carried out again, but answered again. With `Prefer: wait=0` the repetition does not wait.'
          schema:
            pattern: '^([!#-~]([ -~]{0,126}[!-~])?|"([ !#-\[\]-~]|\\["\\]){1,128}")$'
            type: string
      requestBody:
        content:
          application/json:
            schema:
              description: What a program of Dapr wants to unlock.
              $ref: '#/components/schemas/DaprUnlockRequest'
            example:
              resourceId: report
              lockOwner: billing-7
        required: true
      responses:
        '200':
          description: OK
          headers:
            Idempotency-Replayed:
              description: 'Given, and `true`, if this is the answer to an earlier request with the same key.'
              schema:
                type: string
            Idempotency-Record:
              description: 'Given with the answer to the first request that was carried out: what `POST /v1/idempotency/forget` takes.'
              schema:
                type: string
          content:
            application/json:
              schema:
                description: What became of an unlock.
                $ref: '#/components/schemas/DaprUnlockReply'
              example:
                status: 0
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '409':
          $ref: '#/components/responses/idempotency-in-progress-or-wrong-kind'
        '413':
          $ref: '#/components/responses/too-large'
        '415':
          $ref: '#/components/responses/unsupported-media-type'
        '422':
          $ref: '#/components/responses/idempotency-mismatch'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
        '504':
          $ref: '#/components/responses/outcome-unknown'
  /livez:
    get:
      tags:
        - Service
      summary: Whether the process lives
      description: 'Says nothing of ZooKeeper: restarting the process would not bring it back.'
      operationId: getLive
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: The answer of a health probe that succeeds.
                $ref: '#/components/schemas/ProbeReply'
              example:
                status: live
        '400':
          $ref: '#/components/responses/invalid-request'
        '403':
          $ref: '#/components/responses/forbidden-host'
        '500':
          $ref: '#/components/responses/internal-error'
  /readyz:
    get:
      tags:
        - Service
      summary: Whether the instance can serve
      description: 'Needs a live ZooKeeper session, and fails as soon as the instance begins to shut down.'
      operationId: getReady
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: The answer of a health probe that succeeds.
                $ref: '#/components/schemas/ProbeReply'
              example:
                status: ready
        '400':
          $ref: '#/components/responses/invalid-request'
        '403':
          $ref: '#/components/responses/forbidden-host'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /healthz:
    get:
      tags:
        - Service
      summary: Whether the instance can serve
      description: 'Needs a live ZooKeeper session, and fails as soon as the instance begins to shut down.'
      operationId: getHealth
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: The answer of a health probe that succeeds.
                $ref: '#/components/schemas/ProbeReply'
              example:
                status: ready
        '400':
          $ref: '#/components/responses/invalid-request'
        '403':
          $ref: '#/components/responses/forbidden-host'
        '500':
          $ref: '#/components/responses/internal-error'
        '503':
          $ref: '#/components/responses/store-unavailable-or-draining'
  /v1/status:
    get:
      tags:
        - Service
      summary: See the state of the instance
      description: 'The version, the instance and its connection to ZooKeeper. Answers also while ZooKeeper is away.'
      operationId: getStatus
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: The state of the instance that answers.
                $ref: '#/components/schemas/StatusReply'
              example:
                version: 0.1.0
                instanceId: 5f0c1a7e
                draining: false
                zooKeeper:
                  state: connected
                  sessionId: '0x1000a2b3c4d0001'
                  sessionTimeoutMs: 10000
                  server: 127.0.0.1:2181
                  ensemble:
                    - 127.0.0.1:2181
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
  /v1/hot:
    get:
      tags:
        - Service
      summary: Find what callers contend for most
      description: 'Names the locks, elections, semaphores and computed values for which callers of this instance waited longest in the last five minutes, or which were held longest, or of which most leases were granted. Ask every instance for the whole picture. A few hundred are remembered, however many there are.'
      operationId: listHotResources
      parameters:
        - name: by
          in: query
          description: 'Those for which callers waited longest (`waits`), which were held longest (`holds`), or of which most leases were granted (`churn`).'
          schema:
            enum:
              - waits
              - holds
              - churn
            type: string
            default: waits
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 100
            minimum: 1
            type: integer
            format: int64
            default: 20
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: The resources that callers of one instance wanted most.
                $ref: '#/components/schemas/HotReply'
              example:
                by: waits
                windowMs: 300000
                items:
                  - kind: locks
                    name: report
                    grants: 15
                    refusals: 2
                    waits: 12
                    waitedMs: 3400
                    heldMs: 9000
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
  /v1/audit:
    get:
      tags:
        - Service
      summary: See who did what
      description: 'The newest changes, and requests that were refused because of who asked or how much they have. It is what this one instance remembers since its start, up to `LockService:AuditMemoryMegabytes`; the logs of all instances have everything, under the category `LockService.Audit`. A request about several kinds of resources, or very many names, has several items. Needs `admin` on the resource, or on `service` for all; names on which you have none are left out.'
      operationId: getAudit
      parameters:
        - name: kind
          in: query
          description: 'The kind of resource, as in its route; all if left out.'
          schema:
            enum:
              - barriers
              - config
              - counters
              - elections
              - fences
              - groups
              - locks
              - once
              - queues
              - rate-limits
              - schedules
              - semaphores
            type: string
        - name: name
          in: query
          description: The resource; needs `kind`. All of the kind if left out.
          schema:
            maxLength: 200
            minLength: 1
            pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
            type: string
        - name: principal
          in: query
          description: Who asked; everybody if left out.
          schema:
            type: string
        - name: since
          in: query
          description: Only what was answered at this time or later.
          schema:
            type: string
            format: date-time
        - name: until
          in: query
          description: Only what was answered at this time or earlier.
          schema:
            type: string
            format: date-time
        - name: limit
          in: query
          description: The most items of the answer.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                description: What an instance remembers of its audit.
                $ref: '#/components/schemas/AuditReply'
              example:
                items:
                  - at: '2026-01-31T09:15:00.000Z'
                    principal: alice
                    address: 10.0.0.9
                    method: DELETE
                    route: '/v1/locks/{name}'
                    kind: locks
                    resource: report
                    status: 204
                    reason: stuck since the morning
        '400':
          $ref: '#/components/responses/invalid-request'
        '401':
          $ref: '#/components/responses/unauthenticated'
        '403':
          $ref: '#/components/responses/forbidden-or-forbidden-host-or-forbidden-origin'
        '429':
          $ref: '#/components/responses/quota-exceeded'
        '500':
          $ref: '#/components/responses/internal-error'
components:
  schemas:
    AckOperation:
      required:
        - leaseIds
        - queue
      type: object
      properties:
        queue:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The queue.
        leaseIds:
          maxItems: 100
          minItems: 1
          type: array
          items:
            type: string
      additionalProperties: false
      description: As the request to acknowledge messages.
    AckReply:
      required:
        - acked
        - lost
      type: object
      properties:
        acked:
          type: integer
          description: How many messages were removed for good.
          format: int32
        lost:
          type: array
          items:
            type: string
          description: 'The leases that had ended before; their messages have come back, or were acknowledged by another.'
      description: What an acknowledgement did.
    AckRequest:
      required:
        - leaseIds
      type: object
      properties:
        leaseIds:
          maxItems: 100
          minItems: 1
          type: array
          items:
            type: string
          description: The leases from the answer to dequeue.
      additionalProperties: false
      description: Which deliveries are done with.
    AcquirePermitsRequest:
      type: object
      properties:
        permits:
          maximum: 1000000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'How many permits, all or none of them; of a pool, how many members. Default: 1.'
          format: int64
        limit:
          maximum: 1000000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'How many permits the semaphore has. If there is none of that name, this makes it, for as long as anybody uses it. Another limit than the one in force is refused as `limit-mismatch`.'
          format: int64
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: 'How long the lease lasts without a renewal. Count it from the moment this request is sent, plus `waitedMs` of the answer. Default: 30000.'
          format: int64
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'A lease of your own on permits of this semaphore: you get it back, renewed for `ttlMs` but never to less than it has. No further permits are taken, and the other members do not count then.'
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to wait in the queue if there are not enough free permits; 0 to be refused at once. Advised: 50 s or less behind proxies. Default: 0.'
          format: int64
        priority:
          maximum: 9
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'The highest is served first, and within each first come, first served. Whoever has waited longest is next after nine of a higher priority. Default: 0.'
          format: int64
        owner:
          maxLength: 200
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'Who asks, for people to read; not an identity. The caller''s address if left out.'
        metadata:
          type:
            - 'null'
            - object
          additionalProperties:
            type: string
          description: 'Texts that everybody may see who reads the semaphore; at most 4 KiB together, as JSON.'
      additionalProperties: false
      description: What an acquisition of permits asks for. Every member may be left out.
    AcquireRequest:
      type: object
      properties:
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: 'How long the lease lasts without a renewal. Count it from the moment this request is sent, plus `waitedMs` of the answer. Default: 30000.'
          format: int64
        maxHoldMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: 'How long the lease can be renewed to last, from its grant on: renewals give less and less, and are then refused as `lease-lost`. A longer `ttlMs` is shortened to it. For ever if left out.'
          format: int64
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'A lease of your own on this very lock: you get it back, renewed for `ttlMs` but never to less than it has, with the same token. The lock is not taken twice, and one release ends it. `mode` must be the lease''s; the other members do not count then.'
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to wait in the queue if the lock is not free; 0 to be refused at once. Advised: 50 s or less behind proxies. Default: 0.'
          format: int64
        priority:
          maximum: 9
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'The highest is served first, and within each first come, first served. Whoever has waited longest is next after nine of a higher priority. Default: 0.'
          format: int64
        lockDelayMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'For how long nobody gets the lock if the lease ends otherwise than by its release: when it expires or is force-released. What its holder has sent to resources that know nothing of fencing tokens has arrived by then. Default: 0.'
          format: int64
        minHoldMs:
          maximum: 2678400000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'For how long after its grant nobody else gets the lock, although you have released it: for work that is to be done once, by callers whose clocks differ. A release with `reopen` ends that. So does a lease that expires or is force-released, since the work may not have been done. Default: 0.'
          format: int64
        mode:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/LockMode'
          description: 'One exclusive holder, or any number of shared ones. Default: exclusive.'
        owner:
          maxLength: 200
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'Who asks, for people to read; not an identity. The caller''s address if left out.'
        metadata:
          type:
            - 'null'
            - object
          additionalProperties:
            type: string
          description: 'Texts that everybody may see who reads the lock; at most 4 KiB together, as JSON.'
      additionalProperties: false
      description: What an acquisition asks for. Every member may be left out.
    ArriveRequest:
      required:
        - participant
        - parties
      type: object
      properties:
        participant:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: Who has come. A participant that comes twice in one generation counts once.
        parties:
          maximum: 1000
          minimum: 1
          type: integer
          description: 'How many participants make a generation, this one included; the same for all of them.'
          format: int64
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to wait for the others. Advised: 50 s or less behind proxies. Default: 60000.'
          format: int64
        data:
          description: 'What the others see of the participant: any JSON value of at most 4 KiB, and at most 128 KiB for all `parties` together.'
      additionalProperties: false
      description: 'Who has come to a barrier, and for how many others it waits.'
    AssignedPartition:
      required:
        - fencingToken
        - partition
      type: object
      properties:
        partition:
          type: integer
          description: 'Its number, from 0.'
          format: int32
        fencingToken:
          type: integer
          description: Higher than all tokens with which anybody had it before.
          format: int64
      description: A partition as a member has it.
    AssignmentReply:
      required:
        - assigned
        - generation
        - partitions
        - revoked
        - syncAfterMs
      type: object
      properties:
        generation:
          type: integer
          description: Rises with every change of the assignment. Of two answers that overtake each other the one with the higher number counts.
          format: int64
        partitions:
          type: integer
          description: Into how many partitions the work is divided.
          format: int32
        assigned:
          type: array
          items:
            description: A partition as a member has it.
            $ref: '#/components/schemas/AssignedPartition'
          description: 'What the member is to work on, for as long as its lease lasts.'
        revoked:
          type: array
          items:
            description: A partition as a member has it.
            $ref: '#/components/schemas/AssignedPartition'
          description: 'What it is to stop working on, and then to send back as `released`. Nobody else gets it before.'
        syncAfterMs:
          type: integer
          description: Within what time to ask again.
          format: int64
      description: 'What a member is to work on. Each partition is one member''s at a time, like an exclusive lock.'
    AssignmentRequest:
      required:
        - leaseId
        - partitions
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: The secret from the answer to join.
        partitions:
          maximum: 4096
          minimum: 1
          type: integer
          description: 'Into how many partitions the work is divided: the same for all members. They are numbered from 0.'
          format: int32
        released:
          maxItems: 4096
          type:
            - 'null'
            - array
          items:
            description: A partition that a member has given up.
            $ref: '#/components/schemas/ReleasedPartition'
          description: 'What the last answer had in `revoked`, as soon as the member has stopped working on it.'
        after:
          type:
            - 'null'
            - integer
          description: 'With `waitMs`: hold the answer back until the assignment has another generation than this one.'
          format: int64
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to hold the answer back; 0 to be answered at once. Advised: 50 s or less behind proxies. Default: 0.'
          format: int64
      additionalProperties: false
      description: 'A member asks what to work on, and sends back what it has given up.'
    AuditItem:
      required:
        - address
        - at
        - method
        - route
        - status
      type: object
      properties:
        at:
          type: string
          description: When it was answered; for people to read.
          format: date-time
        principal:
          type: string
          description: Who asked; left out if callers need not say who they are.
        address:
          minLength: 1
          type: string
          description: From where.
        method:
          minLength: 1
          type: string
          description: The method.
        route:
          minLength: 1
          type: string
          description: 'The route, without names.'
        kind:
          type: string
          description: The kind of resource that it was about; left out if it was about none.
        resource:
          type: string
          description: 'What it was about: the names where you may overrule others, with spaces between several. A request with many names has further items.'
        status:
          type: integer
          description: The status of the answer.
          format: int32
        code:
          type: string
          description: The code of the problem that was answered; left out if there was none.
        reason:
          type: string
          description: 'Why, as the caller said; left out if nothing was said.'
      description: 'A request that changed something, or was refused because of who asked or how much they have.'
    AuditReply:
      required:
        - items
      type: object
      properties:
        items:
          type: array
          items:
            description: 'A request that changed something, or was refused because of who asked or how much they have.'
            $ref: '#/components/schemas/AuditItem'
          description: 'Requests, newest first.'
      description: What an instance remembers of its audit.
    BarrierIncompleteProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            arrived:
              type: array
              items:
                type: string
              description: 'With barrier-incomplete: the names of those who were there, the caller''s participant included.'
            parties:
              type: integer
              description: 'With barrier-incomplete: how many were wanted.'
              format: int64
            code:
              const: barrier-incomplete
              type: string
      description: 'The participant did not go on, and is not at the barrier any more.'
    BarrierListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: A barrier in a list.
            $ref: '#/components/schemas/WaitingBarrierReply'
          description: The barriers in the order of their names. A page may have fewer than `limit` although more follow.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of barriers at which somebody waits.
    BarrierReply:
      required:
        - generation
        - name
        - participants
        - parties
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The barrier.
        generation:
          type:
            - 'null'
            - integer
          description: The last generation that went on; null if none did lately.
          format: int64
        parties:
          type:
            - 'null'
            - integer
          description: How many the present participants wait for; null if none is there.
          format: int64
        participants:
          type: array
          items:
            description: A participant.
            $ref: '#/components/schemas/ParticipantReply'
          description: 'Who is there, in the order of their arrival.'
      description: Who is at a barrier. One that nobody ever came to looks like one where nobody is.
    CampaignRequest:
      required:
        - candidate
      type: object
      properties:
        candidate:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: Who stands. A candidate that campaigns twice stands twice.
        value:
          description: 'What everybody sees of the candidate while it leads, its address for instance: any JSON value of at most 4 KiB.'
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: 'How long the lease lasts without a renewal. Count it from the moment this request is sent, plus `waitedMs` of the answer. Default: 30000.'
          format: int64
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'The lease with which you lead already, if you have restarted for instance: you lead on at once, with the new `value` and the same term, for `ttlMs` but never for less than you have. The other members do not count then. If the lease has ended, you are told `lease-lost`: campaign anew without it.'
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to stand if there is a leader; 0 to be refused at once. Advised: 50 s or less behind proxies. Default: 0.'
          format: int64
        priority:
          maximum: 9
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'The highest leads first, and within each first come, first served. Whoever has stood longest is next after nine of a higher priority. Default: 0.'
          format: int64
      additionalProperties: false
      description: 'Who stands in an election, and how.'
    ChangeMessageRequest:
      type: object
      properties:
        delayMs:
          maximum: 604800000
          minimum: 0
          type:
            - 'null'
            - integer
          description: How long the message stays hidden from now on; 0 to have it delivered now. A dead letter is delivered again.
          format: int64
        priority:
          maximum: 9
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'Its priority. With another one it comes behind those that have it, and gets another `messageId`.'
          format: int64
      additionalProperties: false
      description: What is to be different about a message; at least one member.
    ConfigHistoryReply:
      required:
        - items
      type: object
      properties:
        items:
          type: array
          items:
            description: A version of a configuration key.
            $ref: '#/components/schemas/ConfigReply'
          description: 'The last 20 at least, newest first.'
      description: The versions of a configuration key that are kept.
    ConfigItem:
      required:
        - contentType
        - key
        - modifiedAt
        - modifiedBy
        - size
        - version
      type: object
      properties:
        key:
          minLength: 1
          type: string
          description: The key.
        version:
          type: integer
          description: Counts from 1 for the key's life.
          format: int64
        size:
          type: integer
          description: The body's bytes.
          format: int32
        contentType:
          minLength: 1
          type: string
          description: What the body is.
        modifiedAt:
          type: string
          description: When the version was put; for people to read.
          format: date-time
        modifiedBy:
          minLength: 1
          type: string
          description: 'Who put it: the caller''s name or address.'
        comment:
          type: string
          description: Why; left out if nothing was said.
        etag:
          type: string
          description: 'The key''s entity tag, as `ETag` gives it: for `If-Match`.'
        value:
          description: 'The body, if it is JSON.'
        text:
          type: string
          description: 'The body, if it is other text in UTF-8, or JSON that is nested too deeply to stand in an answer.'
        base64:
          type: string
          description: 'The body, if it is neither.'
      description: 'A configuration key in a list, and in the events `set` and `resync`. Of `value`, `text` and `base64` it has one if values were asked for, and else none.'
    ConfigListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: 'A configuration key in a list, and in the events `set` and `resync`. Of `value`, `text` and `base64` it has one if values were asked for, and else none.'
            $ref: '#/components/schemas/ConfigItem'
          description: The keys in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: 'A page of configuration keys, all as they were at one moment.'
    ConfigRemovedReply:
      required:
        - key
      type: object
      properties:
        key:
          minLength: 1
          type: string
          description: The key that is gone.
      description: 'Tells that a configuration key is gone; the data of the event `removed`, too.'
    ConfigReply:
      required:
        - contentType
        - key
        - modifiedAt
        - modifiedBy
        - size
        - version
      type: object
      properties:
        key:
          minLength: 1
          type: string
          description: The key.
        version:
          type: integer
          description: Counts from 1 for the key's life.
          format: int64
        size:
          type: integer
          description: The body's bytes.
          format: int32
        contentType:
          minLength: 1
          type: string
          description: What the body is.
        modifiedAt:
          type: string
          description: When the version was put; for people to read.
          format: date-time
        modifiedBy:
          minLength: 1
          type: string
          description: 'Who put it: the caller''s name or address.'
        comment:
          type: string
          description: Why; left out if nothing was said.
      description: A version of a configuration key.
    ConversionConflictProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: conversion-conflict
              type: string
      description: Another holder wants the lock alone.
    ConvertRequest:
      required:
        - leaseId
        - mode
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: The secret from the answer to acquire.
        mode:
          description: 'Shared, to let others in, or exclusive, to be the only holder.'
          $ref: '#/components/schemas/LockMode'
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to wait for the other holders if you want the lock alone; 0 to be refused at once. Renew your lease meanwhile. Advised: 50 s or less behind proxies. Default: 0.'
          format: int64
      additionalProperties: false
      description: Which mode a lock that you hold is to have.
    CounterListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: A counter.
            $ref: '#/components/schemas/CounterReply'
          description: The counters in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of counters.
    CounterOutOfRangeProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            value:
              type: integer
              description: 'With counter-out-of-range: the counter''s present, unchanged value.'
              format: int64
            code:
              const: counter-out-of-range
              type: string
      description: The counter would leave its range.
    CounterReply:
      required:
        - modifiedAt
        - name
        - value
        - version
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: Its name.
        value:
          type: integer
          description: Its value.
          format: int64
        version:
          type: integer
          description: Rises with every change; also the ETag.
          format: int64
        modifiedAt:
          type: string
          description: When it was last changed; for people to read.
          format: date-time
      description: A counter.
    DaprLockReply:
      required:
        - success
      type: object
      properties:
        success:
          type: boolean
          description: 'False if the resource is locked, be it by the same owner.'
      description: Whether a program of Dapr got a lock.
    DaprLockRequest:
      required:
        - expiryInSeconds
        - lockOwner
        - resourceId
      type: object
      properties:
        resourceId:
          maxLength: 200
          minLength: 1
          type: string
          description: 'The resource. The store, a colon and this are the name of the lock, and must make one.'
        lockOwner:
          maxLength: 200
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: 'Who locks it. Whoever knows this name can unlock: take a new one for each lock.'
        expiryInSeconds:
          maximum: 86400
          minimum: 1
          type: integer
          description: After how many seconds the lock ends by itself.
          format: int64
      additionalProperties: false
      description: What a program of Dapr wants to lock.
    DaprUnlockReply:
      required:
        - status
      type: object
      properties:
        status:
          type: integer
          description: '0: it is unlocked. 1: it was not locked. 2: another owner has it.'
          format: int32
      description: What became of an unlock.
    DaprUnlockRequest:
      required:
        - lockOwner
        - resourceId
      type: object
      properties:
        resourceId:
          maxLength: 200
          minLength: 1
          type: string
          description: The resource.
        lockOwner:
          maxLength: 200
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: Who locked it.
      additionalProperties: false
      description: What a program of Dapr wants to unlock.
    DeadLetterEffect:
      enum:
        - continue
        - stop
      type: string
      description: What a dead letter means for its group.
    DeduplicationScope:
      enum:
        - window
        - until-acked
      type: string
      description: For how long a deduplication key keeps other messages out.
    DeleteConfigOperation:
      required:
        - key
      type: object
      properties:
        key:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The key.
      additionalProperties: false
      description: A configuration key that is to go.
    DeliveryEnd:
      enum:
        - leased
        - nacked
        - expired
      type: string
      description: How a delivery ended.
    DeliveryReply:
      required:
        - at
        - ended
      type: object
      properties:
        at:
          type: string
          description: When it began; for people to read.
          format: date-time
        ended:
          description: How it ended.
          $ref: '#/components/schemas/DeliveryEnd'
        owner:
          type: string
          description: Who got the message.
        reason:
          type: string
          description: 'Why it was given back, if that was said.'
      description: A delivery of a message.
    DequeueReply:
      required:
        - messages
      type: object
      properties:
        messages:
          type: array
          items:
            description: A leased message.
            $ref: '#/components/schemas/MessageReply'
          description: The messages in their order; empty if there was none in time.
        paused:
          type: boolean
          description: 'Only if there was none: whether that is because the queue is paused.'
      description: Leased messages.
    DequeueRequest:
      type: object
      properties:
        max:
          maximum: 100
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'The most messages to get; fewer come if fewer are there. Default: 1.'
          format: int64
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to wait for a first message; 0 to be answered at once. Default: 0.'
          format: int64
        leaseMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: 'How long the messages are hidden from others; those not acknowledged by then come back. Default: 30000.'
          format: int64
        owner:
          maxLength: 200
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'Who asks, for people to read; not an identity. The caller''s address if left out. Shown in the history of the messages.'
      additionalProperties: false
      description: How many messages to lease. Every member may be left out.
    DrainingProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: draining
              type: string
      description: The instance is shutting down.
    ElectionListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: Who leads and who stands. An election that nobody ever stood in looks like one without a leader.
            $ref: '#/components/schemas/ElectionReply'
          description: The elections in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of elections that have a leader.
    ElectionReply:
      required:
        - candidates
        - leader
        - name
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The election.
        leader:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/LeaderReply'
          description: Who leads; null if nobody does.
        candidates:
          type: array
          items:
            type: string
          description: 'The first 100 of those who stand, in the order in which they will lead.'
      description: Who leads and who stands. An election that nobody ever stood in looks like one without a leader.
    EnqueueOperation:
      required:
        - queue
      type: object
      properties:
        queue:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The queue.
        body:
          description: 'A JSON value of any kind, null included, as its sender wrote it.'
        priority:
          maximum: 9
          minimum: 0
          type:
            - 'null'
            - integer
          description: ' Default: 0.'
          format: int64
        delayMs:
          maximum: 604800000
          minimum: 0
          type:
            - 'null'
            - integer
          description: ' Default: 0.'
          format: int64
        ttlMs:
          maximum: 1209600000
          minimum: 1
          type:
            - 'null'
            - integer
          format: int64
        deduplicationKey:
          maxLength: 128
          minLength: 1
          type:
            - 'null'
            - string
        groupId:
          maxLength: 128
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
        messages:
          maxItems: 100
          minItems: 1
          type:
            - 'null'
            - array
          items:
            description: One message of several.
            $ref: '#/components/schemas/NewMessage'
      additionalProperties: false
      description: As the request to put messages into a queue.
    EnqueueReply:
      type: object
      properties:
        messageId:
          type: string
          description: 'The message''s id, if the request had one `body`.'
        messageIds:
          type: array
          items:
            type: string
          description: 'The messages'' ids in the order of the request, if it had `messages`.'
      description: The ids of the messages that were put into the queue.
    EnqueueRequest:
      type: object
      properties:
        body:
          description: 'Any JSON value, null included; at most 256 KiB. It comes out as it went in.'
        priority:
          maximum: 9
          minimum: 0
          type:
            - 'null'
            - integer
          description: '9 leaves first, 0 last. Default: 0.'
          format: int64
        delayMs:
          maximum: 604800000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long the message is hidden from everybody first. Default: 0.'
          format: int64
        ttlMs:
          maximum: 1209600000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'After what time the message is removed, unless it is on lease then; never if left out.'
          format: int64
        deduplicationKey:
          maxLength: 128
          minLength: 1
          type:
            - 'null'
            - string
          description: 'A message with the key of an earlier one is not put into the queue, within `deduplicationWindowMs` or as long as the earlier one is there; the answer has the earlier one''s id.'
        groupId:
          maxLength: 128
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'Messages of one group are delivered one after the other, in their order; those of different groups side by side.'
        messages:
          maxItems: 100
          minItems: 1
          type:
            - 'null'
            - array
          items:
            description: One message of several.
            $ref: '#/components/schemas/NewMessage'
          description: 'Several messages instead of one, in the order in which they shall leave; at most 900 KiB together. None of the other members may be given with them.'
      additionalProperties: false
      description: 'One message (`body` and what goes with it), or up to 100 at once, all or nothing (`messages`), which excludes all other members.'
    ExtendReply:
      required:
        - extended
        - lost
      type: object
      properties:
        extended:
          type: integer
          description: How many leases begin anew.
          format: int32
        lost:
          type: array
          items:
            type: string
          description: The leases that had ended before.
      description: What an extension did.
    ExtendRequest:
      required:
        - leaseIds
      type: object
      properties:
        leaseIds:
          maxItems: 100
          minItems: 1
          type: array
          items:
            type: string
          description: The leases from the answer to dequeue.
        leaseMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: How long the leases last from now on; as long as they were granted for if left out.
          format: int64
      additionalProperties: false
      description: Which leases are to last longer.
    FenceListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: A fence.
            $ref: '#/components/schemas/FenceReply'
          description: The fences in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of fences.
    FenceReply:
      required:
        - highest
        - resource
      type: object
      properties:
        resource:
          minLength: 1
          type: string
          description: What it is for.
        highest:
          type: integer
          description: The highest token that ever passed. Lower ones do not pass any more.
          format: int64
      description: A fence.
    ForbiddenHostProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: forbidden-host
              type: string
      description: The service has another name.
    ForbiddenOriginProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: forbidden-origin
              type: string
      description: Pages of this site may not ask.
    ForbiddenProblem:
      allOf:
        - description: 'Why a request was not carried out, as RFC 9457 describes it. Every error of the service has this shape.'
          $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            missing:
              type: string
              description: 'With forbidden: the permission, in the words of the service''s file of principals.'
            code:
              const: forbidden
              type: string
      description: The caller lacks a permission.
    ForgetRequest:
      required:
        - records
      type: object
      properties:
        records:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            type: string
          description: 'What `Idempotency-Record` said in the answers: 1 to 1,000.'
      additionalProperties: false
      description: 'Which requests under keys are settled, so that nothing need be remembered of them.'
    GenerationReply:
      required:
        - generation
        - name
        - participants
        - parties
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The barrier.
        generation:
          type: integer
          description: 'Rises with every generation, not always by one.'
          format: int64
        parties:
          type: integer
          description: How many they are.
          format: int64
        participants:
          type: array
          items:
            description: A participant.
            $ref: '#/components/schemas/ParticipantReply'
          description: 'Who, in the order of their arrival.'
      description: Participants who go on together; each of them is told the same.
    GiveBackRateLimitRequest:
      type: object
      properties:
        cost:
          maximum: 1000000000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'How much of it. Default: 1.'
          format: int64
      additionalProperties: false
      description: What was taken from a rate limit and not used.
    GroupFullProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: group-full
              type: string
      description: The group is full.
    GroupListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: Who is there. A group that nobody ever joined looks like one that everybody has left.
            $ref: '#/components/schemas/GroupReply'
          description: 'The groups in the order of their names, each with its first 100 members.'
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of groups that have members.
    GroupMemberReply:
      required:
        - data
        - joinedAt
        - member
        - remainingMs
        - weight
      type: object
      properties:
        member:
          minLength: 1
          type: string
          description: Its name.
        data:
          description: What it wants others to see.
        weight:
          type: integer
          description: 'How much of the group''s work it gets, compared with others.'
          format: int32
        joinedAt:
          type: string
          description: Since when; for people to read.
          format: date-time
        remainingMs:
          type: integer
          description: About how much is left of its lease.
          format: int64
      description: A member as everybody sees it.
    GroupReply:
      required:
        - generation
        - members
        - name
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The group.
        generation:
          type: integer
          description: 'Rises with every change of the members, not always by one, and never falls.'
          format: int64
        members:
          type: array
          items:
            description: A member as everybody sees it.
            $ref: '#/components/schemas/GroupMemberReply'
          description: The members in the order of their names.
      description: Who is there. A group that nobody ever joined looks like one that everybody has left.
    HeldLockReply:
      required:
        - held
        - holders
        - mode
        - name
        - queueLength
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The lock.
        held:
          type: boolean
          description: 'True: locks that nobody holds are not listed.'
        mode:
          description: How it is held.
          $ref: '#/components/schemas/LockMode'
        holders:
          type: array
          items:
            description: A holder of a lock.
            $ref: '#/components/schemas/HolderReply'
          description: The holders; more than one only in shared mode.
        queueLength:
          type: integer
          description: The number of all waiters.
          format: int32
      description: 'A held lock in a list: as it is read by itself, but for those who wait, who are only counted.'
    HolderReply:
      required:
        - acquiredAt
        - fencingToken
        - metadata
        - mode
        - owner
        - remainingMs
      type: object
      properties:
        owner:
          minLength: 1
          type: string
          description: 'Who holds it, as that caller named itself.'
        mode:
          description: Exclusive or shared.
          $ref: '#/components/schemas/LockMode'
        fencingToken:
          type: integer
          description: Its token. Holders that share the lock have the same one if they were granted it in one transaction.
          format: int64
        acquiredAt:
          type: string
          description: Since when; for people to read.
          format: date-time
        remainingMs:
          type:
            - 'null'
            - integer
          description: About how much is left of its lease; null for a holder that took the lock past this service.
          format: int64
        metadata:
          type: object
          additionalProperties:
            type: string
          description: What it wanted others to see.
        name:
          type: string
          description: The lock; only where holders of several locks are listed.
      description: A holder of a lock.
    HotReply:
      required:
        - by
        - items
        - windowMs
      type: object
      properties:
        by:
          minLength: 1
          type: string
          description: 'By what they are compared: `waits`, `holds` or `churn`.'
        windowMs:
          type: integer
          description: How long what callers did counts.
          format: int64
        items:
          type: array
          items:
            description: What callers did with one resource.
            $ref: '#/components/schemas/HotResourceReply'
          description: Those that had most come first.
      description: The resources that callers of one instance wanted most.
    HotResourceReply:
      required:
        - grants
        - heldMs
        - kind
        - name
        - refusals
        - waitedMs
        - waits
      type: object
      properties:
        kind:
          minLength: 1
          type: string
          description: 'As in its route: `locks`, `elections`, `semaphores` or `once`.'
        name:
          minLength: 1
          type: string
          description: Its name.
        grants:
          type: integer
          description: Leases that were granted.
          format: int64
        refusals:
          type: integer
          description: Requests that were told that it is taken.
          format: int64
        waits:
          type: integer
          description: 'Requests that waited in the queue, whatever became of them.'
          format: int64
        waitedMs:
          type: integer
          description: 'How long they did, all together.'
          format: int64
        heldMs:
          type: integer
          description: 'How long leases were held, all together; those that are held now count, too.'
          format: int64
      description: What callers did with one resource.
    IdempotencyInProgressProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: idempotency-in-progress
              type: string
      description: The first request with this key is still being served.
    IdempotencyMismatchProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: idempotency-mismatch
              type: string
      description: The key was used for another request.
    InUseProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: in-use
              type: string
      description: Somebody uses it.
    IncrementOperation:
      required:
        - counter
      type: object
      properties:
        counter:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The counter.
        by:
          type:
            - 'null'
            - integer
          description: ' Default: 1.'
          format: int64
        min:
          type:
            - 'null'
            - integer
          format: int64
        max:
          type:
            - 'null'
            - integer
          format: int64
        initial:
          type:
            - 'null'
            - integer
          description: ' Default: 0.'
          format: int64
      additionalProperties: false
      description: As the request to add to a counter.
    IncrementReply:
      required:
        - name
        - previous
        - value
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The counter.
        value:
          type: integer
          description: The value after it.
          format: int64
        previous:
          type: integer
          description: The value before it.
          format: int64
      description: What an increment did.
    IncrementRequest:
      type: object
      properties:
        by:
          type:
            - 'null'
            - integer
          description: 'What to add; may be negative or zero. `by: n` reserves the block `previous + 1` to `value`. Default: 1.'
          format: int64
        min:
          type:
            - 'null'
            - integer
          description: The smallest value that the counter may get; that of 64 bits if left out.
          format: int64
        max:
          type:
            - 'null'
            - integer
          description: The largest value that the counter may get; that of 64 bits if left out.
          format: int64
        initial:
          type:
            - 'null'
            - integer
          description: 'The value before the first increment of a counter that does not exist. Default: 0.'
          format: int64
      additionalProperties: false
      description: What to add to a counter. Every member may be left out.
    InternalErrorProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: internal-error
              type: string
      description: The service failed.
    InvalidRequestProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: invalid-request
              type: string
      description: The request is malformed or out of range.
    JoinRequest:
      required:
        - member
      type: object
      properties:
        member:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: 'Who joins: one process at a time, which keeps its name when it restarts.'
        data:
          description: 'What everybody sees of the member, its address for instance: any JSON value of at most 4 KiB.'
        weight:
          maximum: 1000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'How much of the group''s work the member gets, compared with others. Default: 1.'
          format: int32
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: 'How long the lease lasts without a renewal. Count it from the moment this request is sent, plus `waitedMs` of the answer. Default: 30000.'
          format: int64
      additionalProperties: false
      description: Who joins a group.
    LeaderReply:
      required:
        - candidate
        - electedAt
        - remainingMs
        - term
        - value
      type: object
      properties:
        candidate:
          minLength: 1
          type: string
          description: Who leads.
        value:
          description: What it wants others to see.
        term:
          type: integer
          description: Rises with every leader; also its fencing token.
          format: int64
        electedAt:
          type: string
          description: Since when; for people to read.
          format: date-time
        remainingMs:
          type:
            - 'null'
            - integer
          description: About how much is left of its lease; null for a leader that was elected past this service.
          format: int64
      description: A leader as everybody sees it.
    LeadershipReply:
      required:
        - acquiredAt
        - candidate
        - expiresAt
        - fencingToken
        - leaseId
        - name
        - term
        - ttlMs
        - value
        - waitedMs
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The election.
        candidate:
          minLength: 1
          type: string
          description: Who leads.
        value:
          description: What everybody sees of it.
        term:
          type: integer
          description: Rises with every leader. Whoever takes commands from leaders refuses those of an older term.
          format: int64
        leaseId:
          minLength: 1
          type: string
          description: 'The secret that renews the lease, changes the value and resigns. Nobody else is shown it.'
        fencingToken:
          type: integer
          description: The term under the name that it has in all leases.
          format: int64
        ttlMs:
          type: integer
          description: 'The lease ends this long after the request was sent that granted or last renewed it, plus `waitedMs`.'
          format: int64
        waitedMs:
          type: integer
          description: 'How much of the request''s duration was waiting, rounded down; 0 for everything but a campaign.'
          format: int64
        acquiredAt:
          type: string
          description: 'When the candidate was elected; for people to read, never for safety.'
          format: date-time
        expiresAt:
          type: string
          description: 'When the lease ends if it is not renewed; for people to read, never for safety.'
          format: date-time
      description: A leader's lease.
    LeaseLostProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: lease-lost
              type: string
      description: The lease is lost.
    LeaseReply:
      required:
        - acquiredAt
        - expiresAt
        - fencingToken
        - leaseId
        - mode
        - name
        - owner
        - ttlMs
        - waitedMs
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The lock.
        leaseId:
          minLength: 1
          type: string
          description: The secret that renews and releases the lease. Nobody else is shown it.
        fencingToken:
          type: integer
          description: 'Rises with every exclusive grant of the lock: hand it to what the lock protects, to refuse older ones. Holders that share the lock have the same token if they were granted it in one transaction.'
          format: int64
        mode:
          description: Exclusive or shared.
          $ref: '#/components/schemas/LockMode'
        owner:
          minLength: 1
          type: string
          description: 'As given, or the caller''s address.'
        ttlMs:
          type: integer
          description: 'The lease ends this long after the request was sent, plus `waitedMs`.'
          format: int64
        waitedMs:
          type: integer
          description: 'How much of the request''s duration was waiting, rounded down; 0 for a renewal.'
          format: int64
        acquiredAt:
          type: string
          description: 'When the lock was granted; for people to read, never for safety.'
          format: date-time
        expiresAt:
          type: string
          description: 'When the lease ends if it is not renewed; for people to read, never for safety.'
          format: date-time
      description: 'A lease on a lock, granted or renewed.'
    LeaseStateReply:
      required:
        - acquiredAt
        - fencingToken
        - kind
        - metadata
        - names
        - owner
        - remainingMs
        - ttlMs
      type: object
      properties:
        kind:
          minLength: 1
          type: string
          description: 'What is leased: `lock`, `multilock` for several at once, `election` for leadership, `semaphore` for permits, `group` for a member''s place, or `once` for the turn to compute a value.'
        names:
          type: array
          items:
            type: string
          description: The names of what is leased.
        owner:
          minLength: 1
          type: string
          description: 'As given, or the caller''s address.'
        mode:
          description: 'How the lock is shared; not of a multilock, where each has its own, nor of permits.'
          $ref: '#/components/schemas/LockMode'
        fencingToken:
          type: integer
          description: Its token.
          format: int64
        remainingMs:
          type: integer
          description: 'About how much is left of it; for people to read, never for safety.'
          format: int64
        ttlMs:
          type: integer
          description: How long a renewal makes it last if it names no other time.
          format: int64
        acquiredAt:
          type: string
          description: Since when; for people to read.
          format: date-time
        metadata:
          type: object
          additionalProperties:
            type: string
          description: What the owner wanted others to see.
        locks:
          type: array
          items:
            description: A lock that is held together with others.
            $ref: '#/components/schemas/LeasedLock'
          description: 'The locks of a multilock, in the order of their names.'
        permits:
          type: integer
          description: How many permits it is for.
          format: int32
        members:
          type: array
          items:
            type: string
          description: 'Of a pool: which members it is for.'
      description: A lease that lasts.
    LeasedLock:
      required:
        - fencingToken
        - mode
        - name
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The lock.
        mode:
          description: Exclusive or shared.
          $ref: '#/components/schemas/LockMode'
        fencingToken:
          type: integer
          description: 'Rises with every exclusive grant of the lock: hand it to what the lock protects, to refuse older ones. Holders that share the lock have the same token if they were granted it in one transaction.'
          format: int64
      description: A lock that is held together with others.
    LimitMismatchProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            limit:
              type: integer
              description: 'With limit-mismatch: the one in force.'
              format: int64
            code:
              const: limit-mismatch
              type: string
      description: Others use the same under another limit than the request names.
    LoadRequest:
      type: object
      properties:
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: 'How long the loader may take without a renewal. It counts that from the moment it sent this request, plus `waitedMs` of the answer. Default: 30000.'
          format: int64
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to wait while another one computes the value; 0 to be refused at once. Default: 10000.'
          format: int64
        owner:
          maxLength: 200
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'Who asks, for people to read; not an identity. The caller''s address if left out.'
        metadata:
          type:
            - 'null'
            - object
          additionalProperties:
            type: string
          description: 'Texts that everybody may see who looks up the loader''s lease; at most 4 KiB together, as JSON.'
      additionalProperties: false
      description: How to get a value that one computes for all. Every member may be left out.
    LockHeldProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            holders:
              type: array
              items:
                description: A holder of a lock.
                $ref: '#/components/schemas/HolderReply'
              description: 'With lock-held: who holds the lock, or those of several locks that are not free; then each with its lock''s name.'
            queueLength:
              type: integer
              description: 'With lock-held: how many wait for the lock, or for those of several that are not free.'
              format: int32
            deadlock:
              type: array
              items:
                type: string
              description: 'With lock-held: owners who wait for each other, you first and last, if you have waited in a deadlock. Waiting again does not help: release what you hold. Owners are told apart by their names: give each process its own.'
            code:
              const: lock-held
              type: string
      description: 'The lock is not free, with everything a caller needs to decide whether to try again.'
    LockListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: 'A held lock in a list: as it is read by itself, but for those who wait, who are only counted.'
            $ref: '#/components/schemas/HeldLockReply'
          description: The locks in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of held locks.
    LockMode:
      enum:
        - exclusive
        - shared
      type: string
      description: How a lock is shared; `"exclusive"` or `"shared"` in JSON.
    LockReply:
      required:
        - held
        - holders
        - mode
        - name
        - queueLength
        - waiters
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The lock.
        held:
          type: boolean
          description: Whether anybody holds it.
        mode:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/LockMode'
          description: How it is held; null while it is free.
        holders:
          type: array
          items:
            description: A holder of a lock.
            $ref: '#/components/schemas/HolderReply'
          description: The holders; more than one only in shared mode.
        waiters:
          type: array
          items:
            description: A waiter for a lock.
            $ref: '#/components/schemas/WaiterReply'
          description: The first 100 waiters in the order in which they will be served.
        queueLength:
          type: integer
          description: The number of all waiters.
          format: int32
        lockDelayRemainingMs:
          type: integer
          description: 'About how much is left of the lock delay, or of `minHoldMs` after a release. Nobody gets the lock meanwhile. Left out if there is neither.'
          format: int64
        lastOwner:
          type: string
          description: Who released the lock before its `minHoldMs` was over; left out if that is not why it is closed.
      description: Who holds a lock and who waits for it. A lock that nobody ever used looks like one that is free.
    LockToAcquire:
      required:
        - name
      type: object
      properties:
        name:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The lock.
        mode:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/LockMode'
          description: 'One exclusive holder, or any number of shared ones. Default: exclusive.'
      additionalProperties: false
      description: One of several locks.
    MemberLeaseReply:
      required:
        - acquiredAt
        - expiresAt
        - fencingToken
        - generation
        - leaseId
        - member
        - name
        - ttlMs
        - waitedMs
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The group.
        member:
          minLength: 1
          type: string
          description: Who joined.
        generation:
          type: integer
          description: 'The group''s: rises with every change of its members.'
          format: int64
        leaseId:
          minLength: 1
          type: string
          description: 'The secret that renews the lease, asks for work and leaves. Nobody else is shown it.'
        fencingToken:
          type: integer
          description: Rises with everybody who joins. What a member does with its work has tokens of its own.
          format: int64
        ttlMs:
          type: integer
          description: 'The lease ends this long after the request was sent that granted or last renewed it, plus `waitedMs`.'
          format: int64
        waitedMs:
          type: integer
          description: 'How much of the request''s duration was waiting, rounded down; 0 for a renewal.'
          format: int64
        acquiredAt:
          type: string
          description: 'When the member joined; for people to read, never for safety.'
          format: date-time
        expiresAt:
          type: string
          description: 'When the lease ends if it is not renewed; for people to read, never for safety.'
          format: date-time
      description: A member's lease.
    MessageLeasedProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: message-leased
              type: string
      description: A consumer has the message.
    MessageNotFoundProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: message-not-found
              type: string
      description: There is no such message.
    MessageReply:
      required:
        - body
        - deliveryCount
        - enqueuedAt
        - leaseId
        - leaseMs
        - messageId
        - priority
      type: object
      properties:
        messageId:
          minLength: 1
          type: string
          description: 'Its id, the same at every delivery.'
        leaseId:
          minLength: 1
          type: string
          description: The secret that acknowledges this delivery.
        body:
          description: The body as it was sent.
        priority:
          type: integer
          description: 'Its priority, 9 the highest.'
          format: int32
        deliveryCount:
          type: integer
          description: 1 at the first delivery.
          format: int32
        enqueuedAt:
          type: string
          description: When it was put into the queue; for people to read.
          format: date-time
        leaseMs:
          type: integer
          description: How long it is hidden from others.
          format: int64
      description: A leased message.
    MultiAcquireRequest:
      required:
        - locks
      type: object
      properties:
        locks:
          maxItems: 32
          minItems: 1
          type: array
          items:
            description: One of several locks.
            $ref: '#/components/schemas/LockToAcquire'
          description: 'The locks, each once. Their order means nothing.'
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: 'How long the lease lasts without a renewal. Count it from the moment this request is sent, plus `waitedMs` of the answer. Default: 30000.'
          format: int64
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to wait in the queues if not all locks are free; 0 to be refused at once. Advised: 50 s or less behind proxies. Default: 0.'
          format: int64
        lockDelayMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'For how long nobody gets the locks if the lease ends otherwise than by its release: when it expires or is force-released. Default: 0.'
          format: int64
        owner:
          maxLength: 200
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'Who asks, for people to read; not an identity. The caller''s address if left out.'
        metadata:
          type:
            - 'null'
            - object
          additionalProperties:
            type: string
          description: 'Texts that everybody may see who reads one of the locks; at most 4 KiB together, as JSON.'
      additionalProperties: false
      description: 'What an acquisition of several locks asks for: all of them or none.'
    MultiLeaseReply:
      required:
        - acquiredAt
        - expiresAt
        - fencingToken
        - leaseId
        - locks
        - owner
        - ttlMs
        - waitedMs
      type: object
      properties:
        locks:
          type: array
          items:
            description: A lock that is held together with others.
            $ref: '#/components/schemas/LeasedLock'
          description: The locks in the order of their names.
        leaseId:
          minLength: 1
          type: string
          description: The secret that renews and releases the lease. Nobody else is shown it.
        fencingToken:
          type: integer
          description: 'The token of all the locks, which were granted in one transaction.'
          format: int64
        owner:
          minLength: 1
          type: string
          description: 'As given, or the caller''s address.'
        ttlMs:
          type: integer
          description: 'The lease ends this long after the request was sent, plus `waitedMs`.'
          format: int64
        waitedMs:
          type: integer
          description: 'How much of the request''s duration was waiting, rounded down; 0 for a renewal.'
          format: int64
        acquiredAt:
          type: string
          description: 'When the locks were granted; for people to read, never for safety.'
          format: date-time
        expiresAt:
          type: string
          description: 'When the lease ends if it is not renewed; for people to read, never for safety.'
          format: date-time
      description: 'One lease on several locks, granted or renewed.'
    NackReply:
      required:
        - lost
        - nacked
      type: object
      properties:
        nacked:
          type: integer
          description: 'How many messages went back to their places, or became dead letters.'
          format: int32
        lost:
          type: array
          items:
            type: string
          description: The leases that had ended before.
      description: What giving back did.
    NackRequest:
      required:
        - leaseIds
      type: object
      properties:
        leaseIds:
          maxItems: 100
          minItems: 1
          type: array
          items:
            type: string
          description: The leases from the answer to dequeue.
        delayMs:
          maximum: 604800000
          minimum: 0
          type:
            - 'null'
            - integer
          description: How long the messages stay hidden from everybody; 0 if they are ready again at once. What the queue's `backoffMs` says if left out.
          format: int64
        reason:
          maxLength: 1000
          type:
            - 'null'
            - string
          description: 'Why, for people to read. It stays with the messages, also with dead letters.'
      additionalProperties: false
      description: Which deliveries could not be processed.
    NameTakenProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: name-taken
              type: string
      description: The name is another principal's.
    NewMessage:
      required:
        - body
      type: object
      properties:
        body:
          description: 'Any JSON value, null included; at most 256 KiB. It comes out as it went in.'
        priority:
          maximum: 9
          minimum: 0
          type:
            - 'null'
            - integer
          description: ' Default: 0.'
          format: int64
        delayMs:
          maximum: 604800000
          minimum: 0
          type:
            - 'null'
            - integer
          description: ' Default: 0.'
          format: int64
        ttlMs:
          maximum: 1209600000
          minimum: 1
          type:
            - 'null'
            - integer
          format: int64
        deduplicationKey:
          maxLength: 128
          minLength: 1
          type:
            - 'null'
            - string
        groupId:
          maxLength: 128
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
      additionalProperties: false
      description: One message of several.
    NoPermitsProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            limit:
              type: integer
              description: 'With no-permits: how many permits there are.'
              format: int32
            available:
              type: integer
              description: 'With no-permits: how many of them nobody holds.'
              format: int32
            holders:
              type: array
              items:
                description: A holder of permits.
                $ref: '#/components/schemas/PermitHolderReply'
              description: 'With no-permits: who holds the others.'
            queueLength:
              type: integer
              description: 'With no-permits: how many wait.'
              format: int32
            code:
              const: no-permits
              type: string
      description: 'There are not enough free permits, with everything a caller needs to decide whether to try again.'
    NotElectedProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            leader:
              oneOf:
                - type: 'null'
                - $ref: '#/components/schemas/LeaderReply'
              description: 'With not-elected: who leads; null if nobody did at that moment.'
            code:
              const: not-elected
              type: string
      description: 'The candidate was not elected. It never led, and stands no longer.'
    NotFoundProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: not-found
              type: string
      description: There is nothing here.
    NotLoadedProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: not-loaded
              type: string
      description: The value is not there yet.
    OnceReply:
      required:
        - key
        - role
      type: object
      properties:
        key:
          minLength: 1
          type: string
          description: The value's key.
        role:
          description: '`reader`: here is the value. `loader`: you, and nobody else, are to compute it, and publish it with `PUT`.'
          $ref: '#/components/schemas/OnceRole'
        value:
          description: 'For a reader: the value.'
        ageMs:
          type: integer
          description: 'For a reader: how long ago it was published.'
          format: int64
        leaseId:
          type: string
          description: 'For a loader: the secret that publishes the value, renews the lease and gives it back.'
        fencingToken:
          type: integer
          description: 'For a loader: rises with every loader.'
          format: int64
        owner:
          type: string
          description: 'For a loader: as given, or its address.'
        ttlMs:
          type: integer
          description: 'For a loader: the lease ends this long after the request was sent, plus `waitedMs`.'
          format: int64
        waitedMs:
          type: integer
          description: 'For a loader: how much of the request''s duration was waiting, rounded down.'
          format: int64
        acquiredAt:
          type: string
          description: 'For a loader: since when it is one; for people to read, never for safety.'
          format: date-time
        expiresAt:
          type: string
          description: 'For a loader: when the lease ends if it is not renewed; for people to read, never for safety.'
          format: date-time
      description: 'The value, or the task to compute it. Members that the role has not are left out.'
    OnceRole:
      enum:
        - reader
        - loader
      type: string
      description: What a caller is who wants a value.
    OutcomeUnknownProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: outcome-unknown
              type: string
      description: The outcome is unknown.
    ParticipantReply:
      required:
        - data
        - participant
      type: object
      properties:
        participant:
          minLength: 1
          type: string
          description: The name.
        data:
          description: What it wants the others to see; null if it brought nothing.
      description: A participant.
    PassOperation:
      required:
        - fencingToken
        - resource
      type: object
      properties:
        resource:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The resource.
        fencingToken:
          type: integer
          format: int64
      additionalProperties: false
      description: As the request to pass a fence.
    PassRequest:
      required:
        - fencingToken
      type: object
      properties:
        fencingToken:
          type: integer
          description: The fencing token of the caller's lease.
          format: int64
      additionalProperties: false
      description: Who wants to write to a resource.
    PermitHolderReply:
      required:
        - acquiredAt
        - fencingToken
        - metadata
        - owner
        - permits
        - remainingMs
      type: object
      properties:
        owner:
          minLength: 1
          type: string
          description: 'Who holds them, as that caller named itself.'
        permits:
          type: integer
          description: How many.
          format: int32
        members:
          type: array
          items:
            type: string
          description: 'Of a pool: which members. Left out otherwise.'
        fencingToken:
          type: integer
          description: Its token.
          format: int64
        acquiredAt:
          type: string
          description: Since when; for people to read.
          format: date-time
        remainingMs:
          type: integer
          description: About how much is left of its lease.
          format: int64
        metadata:
          type: object
          additionalProperties:
            type: string
          description: What it wanted others to see.
      description: A holder of permits.
    PermitLeaseReply:
      required:
        - acquiredAt
        - expiresAt
        - fencingToken
        - leaseId
        - name
        - owner
        - permits
        - ttlMs
        - waitedMs
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The semaphore.
        permits:
          type: integer
          description: How many permits it is for.
          format: int32
        members:
          type: array
          items:
            type: string
          description: 'Of a pool: which members are yours alone for as long as the lease lasts. Left out otherwise.'
        leaseId:
          minLength: 1
          type: string
          description: The secret that renews and releases the lease. Nobody else is shown it.
        fencingToken:
          type: integer
          description: 'Rises with every grant of one member of a pool: hand it to that member, to refuse older ones. Holders of the permits of other semaphores may have the same one.'
          format: int64
        owner:
          minLength: 1
          type: string
          description: 'As given, or the caller''s address.'
        ttlMs:
          type: integer
          description: 'The lease ends this long after the request was sent, plus `waitedMs`.'
          format: int64
        waitedMs:
          type: integer
          description: 'How much of the request''s duration was waiting, rounded down; 0 for a renewal.'
          format: int64
        acquiredAt:
          type: string
          description: 'When the permits were granted; for people to read, never for safety.'
          format: date-time
        expiresAt:
          type: string
          description: 'When the lease ends if it is not renewed; for people to read, never for safety.'
          format: date-time
      description: 'A lease on permits, granted or renewed.'
    PermitWaiterReply:
      required:
        - owner
        - permits
        - position
        - waitingMs
      type: object
      properties:
        position:
          type: integer
          description: 'Its place in the queue, from 1.'
          format: int32
        owner:
          minLength: 1
          type: string
          description: 'Who waits, as that caller named itself.'
        permits:
          type: integer
          description: How many it wants.
          format: int32
        waitingMs:
          type: integer
          description: About how long it has been waiting.
          format: int64
      description: A waiter for permits.
    PreconditionFailedProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: precondition-failed
              type: string
      description: The precondition does not hold.
    ProbeReply:
      required:
        - status
      type: object
      properties:
        status:
          minLength: 1
          type: string
          description: '`live` or `ready`.'
      description: The answer of a health probe that succeeds.
    Problem:
      required:
        - code
        - detail
        - status
        - title
        - traceId
        - type
      type: object
      properties:
        type:
          minLength: 1
          type: string
          description: 'Where the service says what this kind of problem means and what to do: `/problems/` and the code.'
        title:
          minLength: 1
          type: string
          description: 'The kind of problem in a few words, always the same for one code.'
        status:
          type: integer
          description: The HTTP status.
          format: int32
        detail:
          minLength: 1
          type: string
          description: 'This occurrence in one sentence, for people.'
          x-ms-primary-error-message: true
        code:
          minLength: 1
          type: string
          description: The stable code for programs to switch on.
        traceId:
          minLength: 1
          type: string
          description: Finds the request in the logs and traces of the service; that of `traceparent` if the request had one.
        errors:
          type: object
          additionalProperties:
            type: array
            items:
              type: string
          description: 'With invalid-request: what is wrong, by the name of the member, parameter or header.'
        index:
          type: integer
          description: 'In the answer to a transaction: which of its operations was refused, counted from 0. Nothing was done.'
          format: int32
        lost:
          type: array
          items:
            type: string
          description: 'With lease-lost from a queue: the lease, as an answer about several leases tells it.'
        retryAfterMs:
          type: integer
          description: When trying again may make sense; the header Retry-After says the same in seconds.
          format: int64
      description: 'Why a request was not carried out, as RFC 9457 describes it. Every error of the service has this shape.'
    ProclaimRequest:
      required:
        - leaseId
        - value
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: The secret from the answer to campaign.
        value:
          description: 'What everybody sees of the leader from now on: any JSON value of at most 4 KiB, null included.'
      additionalProperties: false
      description: A leader's new value.
    PublishRequest:
      required:
        - leaseId
        - value
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: 'The loader''s lease, which ends with this request.'
        value:
          description: 'Any JSON value of at most 256 KiB, null included.'
        ttlMs:
          maximum: 86400000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'How long the value is good. Who asks later computes it anew. Default: 60000.'
          format: int64
      additionalProperties: false
      description: The value that a loader has computed.
    PurgeReply:
      required:
        - purged
      type: object
      properties:
        purged:
          type: integer
          description: How many messages were removed.
          format: int64
      description: What a purge did.
    PurgeRequest:
      required:
        - state
      type: object
      properties:
        state:
          description: Those in which state; what consumers have stays.
          $ref: '#/components/schemas/PurgedState'
      additionalProperties: false
      description: Which messages to remove.
    PurgedState:
      enum:
        - ready
        - delayed
        - dead
        - all
      type: string
      description: Which messages a purge removes.
    PutConfigOperation:
      required:
        - key
        - value
      type: object
      properties:
        key:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The key.
        value:
          description: 'Any JSON value, null included; at most 512 KiB.'
        comment:
          maxLength: 200
          minLength: 1
          type:
            - 'null'
            - string
          description: 'Why, for those who read the key''s history; at most 200 characters.'
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: 'The lease with which the key goes, in the moment in which it ends. Left out: none, also if the key went with one before.'
      additionalProperties: false
      description: A configuration key and its new value.
    QueueFullProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: queue-full
              type: string
      description: The queue is full.
    QueueListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: A queue.
            $ref: '#/components/schemas/QueueReply'
          description: The queues in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of queues.
    QueueMessageReply:
      required:
        - body
        - deliveries
        - deliveryCount
        - enqueuedAt
        - messageId
        - priority
        - state
      type: object
      properties:
        messageId:
          minLength: 1
          type: string
          description: Its id.
        state:
          minLength: 1
          type: string
          description: '`ready`, `delayed`, `leased` or `dead`.'
        body:
          description: The body as it was sent.
        priority:
          type: integer
          description: Its priority.
          format: int32
        deliveryCount:
          type: integer
          description: How often it was delivered.
          format: int32
        enqueuedAt:
          type: string
          description: When it was put into the queue; for people to read.
          format: date-time
        deliveries:
          type: array
          items:
            description: A delivery of a message.
            $ref: '#/components/schemas/DeliveryReply'
          description: 'Its last deliveries, at most 5, the latest one last.'
        groupId:
          type: string
          description: 'Its group, if it has one.'
        availableAt:
          type: string
          description: 'When its delay is over, if it is delayed; for people to read.'
          format: date-time
      description: A message as it is in the queue.
    QueueMessagesReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: A message as it is in the queue.
            $ref: '#/components/schemas/QueueMessageReply'
          description: The messages.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
      description: 'Messages of a queue, in the order in which they leave.'
    QueueReply:
      required:
        - deadLettered
        - delayed
        - leased
        - name
        - oldestAgeMs
        - paused
        - ready
        - settings
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: Its name.
        ready:
          type: integer
          description: Messages that can be leased.
          format: int64
        delayed:
          type: integer
          description: Messages that are hidden until their delays are over.
          format: int64
        leased:
          type: integer
          description: Messages on lease.
          format: int64
        deadLettered:
          type: integer
          description: Messages that were delivered too often.
          format: int64
        oldestAgeMs:
          type:
            - 'null'
            - integer
          description: 'How long ago the oldest message that is no dead letter was enqueued, by ZooKeeper''s wall clock; null if there is none.'
          format: int64
        paused:
          type: boolean
          description: Whether nobody gets messages until the queue is resumed.
        settings:
          description: Its settings.
          $ref: '#/components/schemas/QueueSettingsReply'
      description: A queue.
    QueueSettingsReply:
      required:
        - backoffMs
        - deduplicate
        - deduplicationWindowMs
        - maxBackoffMs
        - maxDeliveries
        - maxLength
        - onDeadLetter
      type: object
      properties:
        maxLength:
          type: integer
          description: 'The most messages, dead letters not counted.'
          format: int64
        maxDeliveries:
          type: integer
          description: After how many deliveries a message becomes a dead letter; 0 for never.
          format: int64
        backoffMs:
          type: integer
          description: 'How long a message stays hidden after its first delivery has failed, doubled after each further one.'
          format: int64
        maxBackoffMs:
          type: integer
          description: The longest time that `backoffMs` grows to.
          format: int64
        onDeadLetter:
          description: What a dead letter means for its group.
          $ref: '#/components/schemas/DeadLetterEffect'
        deduplicate:
          description: For how long deduplication keys keep other messages out.
          $ref: '#/components/schemas/DeduplicationScope'
        deduplicationWindowMs:
          type: integer
          description: How long deduplication keys are remembered.
          format: int64
      description: The settings of a queue.
    QuotaExceededProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            what:
              type: string
              description: 'With quota-exceeded: what there is no more of, in a few words.'
            used:
              type: integer
              description: 'With quota-exceeded: how much of it is in use.'
              format: int64
            limit:
              type: integer
              description: 'With quota-exceeded: how much of it may be in use.'
              format: int64
            code:
              const: quota-exceeded
              type: string
      description: 'The caller, or all callers together, have as much of something as they may have.'
    RateLimitListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: 'A rate limit, under the figures of the last request.'
            $ref: '#/components/schemas/RateLimitReply'
          description: The limits in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of rate limits that are not full.
    RateLimitReply:
      required:
        - burst
        - limit
        - name
        - remaining
        - resetMs
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: Its name.
        limit:
          type: integer
          description: 'How much may be taken in each window, or in each period.'
          format: int64
        windowMs:
          type: integer
          description: The window; left out with a period.
          format: int64
        burst:
          type: integer
          description: 'The most that can be taken at once: what was asked for, or the limit.'
          format: int64
        remaining:
          type: integer
          description: How much can be taken at once.
          format: int64
        resetMs:
          type: integer
          description: When it is full again.
          format: int64
        period:
          type: string
          description: '`day` or `month`; left out with a window.'
        timeZone:
          type: string
          description: 'With a period: where its days are those of the calendar.'
      description: 'A rate limit, under the figures of the last request.'
    RateLimitToTake:
      required:
        - limit
        - name
      type: object
      properties:
        name:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The limit.
        cost:
          maximum: 1000000000
          minimum: 0
          type:
            - 'null'
            - integer
          description: ' Default: 1.'
          format: int64
        limit:
          maximum: 1000000000
          minimum: 1
          type: integer
          format: int64
        windowMs:
          maximum: 2678400000
          minimum: 100
          type:
            - 'null'
            - integer
          format: int64
        period:
          pattern: ^(day|month)$
          type:
            - 'null'
            - string
        timeZone:
          maxLength: 100
          minLength: 1
          type:
            - 'null'
            - string
          description: ' Default: UTC.'
        burst:
          maximum: 1000000000
          minimum: 1
          type:
            - 'null'
            - integer
          format: int64
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: ' Default: 0.'
          format: int64
      additionalProperties: false
      description: What to take from one of several rate limits; the same as in a request for one.
    RateLimitedProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: rate-limited
              type: string
            allowed:
              type: boolean
              description: 'With rate-limited: false.'
            remaining:
              type: integer
              description: 'With rate-limited: how much can be taken at once now.'
              format: int64
            resetMs:
              type: integer
              description: 'With rate-limited: when the limit is full again if nobody takes from it.'
              format: int64
      description: 'There is not enough left of a rate limit. Nothing was taken, also not from other limits of the same request.'
    ReadOperation:
      type: object
      properties:
        counter:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type:
            - 'null'
            - string
          description: A counter.
        config:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type:
            - 'null'
            - string
          description: A configuration key.
        lock:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type:
            - 'null'
            - string
          description: 'A lock; only in a transaction of nothing but reads, which shows one moment.'
      additionalProperties: false
      description: 'What to read: one of the members.'
    RedriveReply:
      required:
        - redriven
      type: object
      properties:
        redriven:
          type: integer
          description: How many dead letters are ready again.
          format: int64
      description: What a redrive did.
    RedriveRequest:
      type: object
      properties:
        max:
          maximum: 1000000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'The most dead letters to put back, the oldest first; all if left out. Default: 1000000.'
          format: int64
        messageIds:
          maxItems: 100
          minItems: 1
          type:
            - 'null'
            - array
          items:
            type: string
          description: Only these. Those of them that are no dead letters stay as they are.
      additionalProperties: false
      description: Which dead letters to put back. Every member may be left out.
    ReleaseLeasesReply:
      required:
        - lost
        - released
      type: object
      properties:
        released:
          type: integer
          description: How many were ended.
          format: int32
        lost:
          type: array
          items:
            type: string
          description: The ids of those that had ended before or never were.
      description: What became of leases that were to be released.
    ReleaseLeasesRequest:
      required:
        - leaseIds
      type: object
      properties:
        leaseIds:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            type: string
          description: 'The secrets from the answers that granted them: leases of any kinds, but for those on messages.'
      additionalProperties: false
      description: Which leases to end.
    ReleaseLockRequest:
      required:
        - leaseId
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: The secret from the answer to acquire.
        reopen:
          type:
            - 'null'
            - boolean
          description: 'Whether others get the lock at once, although `minHoldMs` is not over: the work was not done, for instance. Default: false.'
      additionalProperties: false
      description: Which lease on a lock to end.
    ReleaseRequest:
      required:
        - leaseId
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: The secret from the answer to acquire.
      additionalProperties: false
      description: Which lease to end.
    ReleasedPartition:
      required:
        - fencingToken
        - partition
      type: object
      properties:
        partition:
          maximum: 4095
          minimum: 0
          type: integer
          description: Its number.
          format: int32
        fencingToken:
          type: integer
          description: The token under which the member had it.
          format: int64
      additionalProperties: false
      description: A partition that a member has given up.
    RenewLeasesReply:
      required:
        - lost
        - renewed
      type: object
      properties:
        renewed:
          type: array
          items:
            description: A lease that was renewed.
            $ref: '#/components/schemas/RenewedLeaseReply'
          description: Those that last.
        lost:
          type: array
          items:
            type: string
          description: 'The ids of those that have ended, were released, or never were: stop what they protected.'
      description: What became of leases that were to be renewed.
    RenewLeasesRequest:
      required:
        - leaseIds
      type: object
      properties:
        leaseIds:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            type: string
          description: 'The secrets from the answers that granted them: leases of any kinds, but for those on messages.'
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: The leases from this request on; the present TTL of each if left out.
          format: int64
      additionalProperties: false
      description: Which leases to renew.
    RenewMemberRequest:
      required:
        - leaseId
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: The secret from the answer to join.
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: The lease from this request on; the present one's TTL if left out.
          format: int64
        data:
          description: 'What everybody sees of the member from now on: any JSON value of at most 4 KiB. It stays as it is if this is left out or null.'
      additionalProperties: false
      description: Which member's lease to renew.
    RenewRequest:
      required:
        - leaseId
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: The secret from the answer to acquire.
        ttlMs:
          maximum: 86400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: The lease from this request on; the present one's TTL if left out.
          format: int64
      additionalProperties: false
      description: Which lease to renew.
    RenewedLeaseReply:
      required:
        - expiresAt
        - leaseId
        - ttlMs
      type: object
      properties:
        leaseId:
          minLength: 1
          type: string
          description: The lease.
        ttlMs:
          type: integer
          description: It ends this long after the request was sent that renewed it.
          format: int64
        expiresAt:
          type: string
          description: 'When that is; for people to read, never for safety.'
          format: date-time
      description: A lease that was renewed.
    ResignRequest:
      required:
        - leaseId
      type: object
      properties:
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type: string
          description: The secret from the answer to campaign.
        successor:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type:
            - 'null'
            - string
          description: 'The candidate that is to lead next, if it stands. The first in the queue is next if it does not, or if this is left out.'
      additionalProperties: false
      description: 'Which lead to give back, and to whom.'
    RollbackRequest:
      required:
        - version
      type: object
      properties:
        version:
          type: integer
          description: A version that is kept; the history tells.
          format: int64
      additionalProperties: false
      description: Which version of a configuration key is to be the newest one.
    ScheduleListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: A schedule.
            $ref: '#/components/schemas/ScheduleReply'
          description: The schedules in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of schedules.
    ScheduleReply:
      required:
        - lastAt
        - lastMessageId
        - message
        - missed
        - name
        - nextAt
        - queue
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: Its name.
        queue:
          minLength: 1
          type: string
          description: The queue that gets the messages.
        message:
          description: 'The message, the same each time.'
          $ref: '#/components/schemas/NewMessage'
        cron:
          type: string
          description: 'The cron expression, unless there is an interval.'
        timeZone:
          type: string
          description: The time zone of the cron expression.
        everyMs:
          type: integer
          description: 'The interval, unless there is a cron expression.'
          format: int64
        missed:
          minLength: 1
          type: string
          description: '`once` or `skip`.'
        nextAt:
          type: string
          description: 'When the next message comes. A time that has passed: it is late, since its queue is full, or no instance could do it.'
          format: date-time
        lastAt:
          type:
            - 'null'
            - string
          description: The time for which the last message was enqueued; null if there was none.
          format: date-time
        lastMessageId:
          minLength: 1
          type:
            - 'null'
            - string
          description: The last message; null if there was none.
      description: A schedule.
    SemaphoreListReply:
      required:
        - items
        - next
      type: object
      properties:
        items:
          type: array
          items:
            description: 'How many permits a semaphore has, who holds them and who waits.'
            $ref: '#/components/schemas/SemaphoreReply'
          description: The semaphores in the order of their names.
        next:
          minLength: 1
          type:
            - 'null'
            - string
          description: What to give as `after` to get the next page; null if this is the last one.
        prefixes:
          type: array
          items:
            type: string
          description: 'With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.'
      description: A page of semaphores.
    SemaphoreReply:
      required:
        - available
        - holders
        - limit
        - name
        - queueLength
        - waiters
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The semaphore.
        limit:
          type: integer
          description: How many permits there are.
          format: int32
        available:
          type: integer
          description: How many of them nobody holds.
          format: int32
        members:
          type: array
          items:
            type: string
          description: The members of a pool; left out otherwise.
        holders:
          type: array
          items:
            description: A holder of permits.
            $ref: '#/components/schemas/PermitHolderReply'
          description: The first 100 holders.
        waiters:
          type: array
          items:
            description: A waiter for permits.
            $ref: '#/components/schemas/PermitWaiterReply'
          description: The first 100 waiters in the order in which they will be served.
        queueLength:
          type: integer
          description: The number of all waiters.
          format: int32
      description: 'How many permits a semaphore has, who holds them and who waits.'
    SetCounterOperation:
      required:
        - counter
        - value
      type: object
      properties:
        counter:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The counter.
        value:
          type: integer
          description: The new value.
          format: int64
      additionalProperties: false
      description: As the request to set a counter.
    SetCounterRequest:
      required:
        - value
      type: object
      properties:
        value:
          type: integer
          description: The new value.
          format: int64
      additionalProperties: false
      description: What to set a counter to.
    SetQueueRequest:
      type: object
      properties:
        maxLength:
          maximum: 1000000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'The most messages, those on lease and those delayed included, dead letters not. Default: 100000.'
          format: int64
        maxDeliveries:
          maximum: 1000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How often a message is delivered before it becomes a dead letter; 0 for as often as it takes. Default: 16.'
          format: int64
        backoffMs:
          maximum: 604800000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long a message stays hidden after its first delivery has failed, doubled after each further one. Default: 0.'
          format: int64
        maxBackoffMs:
          maximum: 604800000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'The longest time that `backoffMs` grows to. Default: 300000.'
          format: int64
        onDeadLetter:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/DeadLetterEffect'
          description: 'What a dead letter means for its group. Default: continue.'
        deduplicate:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/DeduplicationScope'
          description: 'For how long a deduplication key keeps other messages out. Default: window.'
        deduplicationWindowMs:
          maximum: 3600000
          minimum: 1000
          type:
            - 'null'
            - integer
          description: 'How long a deduplication key is remembered. Default: 300000.'
          format: int64
      additionalProperties: false
      description: The settings of a queue. What is left out gets its default.
    SetScheduleRequest:
      required:
        - message
        - queue
      type: object
      properties:
        queue:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type: string
          description: The queue that gets the message. It is created if it does not exist.
        message:
          description: 'The message, as in `messages` of enqueue; its body has at most 16 KiB.'
          $ref: '#/components/schemas/NewMessage'
        cron:
          maxLength: 200
          minLength: 1
          type:
            - 'null'
            - string
          description: 'A cron expression: minute, hour, day of the month, month, day of the week; if there are six fields, the first is the second.'
        timeZone:
          pattern: '^[A-Za-z][A-Za-z0-9_+-]{0,40}(/[A-Za-z0-9_+-]{1,40}){0,2}$'
          type:
            - 'null'
            - string
          description: 'The time zone of `cron`, by its name in the IANA database, such as `Europe/Berlin`. Default: UTC.'
        everyMs:
          maximum: 31622400000
          minimum: 500
          type:
            - 'null'
            - integer
          description: The interval between two times. The first one comes after an interval.
          format: int64
        missed:
          pattern: ^(once|skip)$
          type:
            - 'null'
            - string
          description: 'What to do about times that came while no instance was there: `once` enqueues one message for all of them, `skip` none. Default: once.'
      additionalProperties: false
      description: 'What to enqueue where, and when: at the times of `cron` in `timeZone`, or every `everyMs`.'
    SetSemaphoreRequest:
      type: object
      properties:
        limit:
          maximum: 1000000
          minimum: 1
          type:
            - 'null'
            - integer
          description: How many permits there are.
          format: int64
        members:
          maxItems: 500
          minItems: 1
          type:
            - 'null'
            - array
          items:
            type: string
          description: 'The members of a pool, each once: whoever acquires is told which ones it has for itself.'
      additionalProperties: false
      description: 'How many permits a semaphore has, or, of a pool, which: one of the two.'
    StaleTokenProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            highest:
              type: integer
              description: 'With stale-token: the highest token that passed.'
              format: int64
            code:
              const: stale-token
              type: string
      description: The token is too old to pass.
    StateLockedProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            ID:
              type: string
              description: 'With state-locked: the ID of the lock, which Terraform shows; the owner of a lock that Terraform did not take.'
            Who:
              type: string
              description: 'With state-locked: who has the lock.'
            Operation:
              type: string
              description: 'With state-locked: what they do.'
            Created:
              type: string
              description: 'With state-locked: since when.'
              format: date-time
            code:
              const: state-locked
              type: string
      description: 'Somebody else has the lock of the state. The members are those that Terraform reads, under its names.'
    StatusReply:
      required:
        - draining
        - instanceId
        - version
        - zooKeeper
      type: object
      properties:
        version:
          minLength: 1
          type: string
          description: The service's version.
        instanceId:
          minLength: 1
          type: string
          description: 'Random, new with every start.'
        draining:
          type: boolean
          description: Whether it is shutting down.
        zooKeeper:
          description: Its connection to ZooKeeper.
          $ref: '#/components/schemas/ZooKeeperReply'
      description: The state of the instance that answers.
    StoreUnavailableProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: store-unavailable
              type: string
      description: ZooKeeper is not available.
    TakeRateLimitReply:
      required:
        - allowed
        - name
        - remaining
        - resetMs
        - retryAfterMs
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The limit.
        allowed:
          type: boolean
          description: 'True: there was enough.'
        remaining:
          type: integer
          description: How much can be taken at once now.
          format: int64
        retryAfterMs:
          type: integer
          description: '0: there is nothing to wait for.'
          format: int64
        resetMs:
          type: integer
          description: When the limit is full again if nobody takes from it.
          format: int64
      description: What was taken from a rate limit.
    TakeRateLimitRequest:
      required:
        - limit
      type: object
      properties:
        cost:
          maximum: 1000000000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How much to take; 0 only looks. Default: 1.'
          format: int64
        limit:
          maximum: 1000000000
          minimum: 1
          type: integer
          description: 'How much may be taken in each window, or in each period.'
          format: int64
        windowMs:
          maximum: 2678400000
          minimum: 100
          type:
            - 'null'
            - integer
          description: The window. Either this or `period` is required.
          format: int64
        period:
          pattern: ^(day|month)$
          type:
            - 'null'
            - string
          description: '`day` or `month`: the limit is full again when the next one begins in `timeZone`.'
        timeZone:
          maxLength: 100
          minLength: 1
          type:
            - 'null'
            - string
          description: 'With `period`: a time zone by its IANA name, such as `Europe/Berlin`. Default: UTC.'
        burst:
          maximum: 1000000000
          minimum: 1
          type:
            - 'null'
            - integer
          description: 'With `windowMs`: the most that can be taken at once after a pause. The limit then refills steadily, and a window can have as much more.'
          format: int64
        waitMs:
          maximum: 600000
          minimum: 0
          type:
            - 'null'
            - integer
          description: 'How long to wait if there is not enough; 0 to be refused at once. Callers are served in the order in which they came. Default: 0.'
          format: int64
      additionalProperties: false
      description: 'What to take from a rate limit, and how much that lets through. The figures of each request count; what was taken stays when they change.'
    TakeRateLimitsReply:
      required:
        - limits
      type: object
      properties:
        limits:
          type: array
          items:
            description: What was taken from a rate limit.
            $ref: '#/components/schemas/TakeRateLimitReply'
          description: In the order of the request.
      description: What was taken from several rate limits.
    TakeRateLimitsRequest:
      required:
        - limits
      type: object
      properties:
        limits:
          maxItems: 100
          minItems: 1
          type: array
          items:
            description: What to take from one of several rate limits; the same as in a request for one.
            $ref: '#/components/schemas/RateLimitToTake'
          description: '1 to 100 limits, each once.'
      additionalProperties: false
      description: 'What to take from several rate limits: from all of them, or from none.'
    TooFewMembersProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            present:
              type: array
              items:
                type: string
              description: 'With too-few-members: the names of those who are there.'
            code:
              const: too-few-members
              type: string
      description: There are fewer members than asked for.
    TooLargeProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: too-large
              type: string
      description: The request is too large.
    TooManyWaitersProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: too-many-waiters
              type: string
      description: Too many waiters.
    TransactionConditionRequest:
      type: object
      properties:
        lease:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: A lease that is still held; not one on a message.
        counter:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type:
            - 'null'
            - string
          description: 'A counter that exists and is in the range of `atLeast` and `atMost`, or is what `equals` says.'
        atLeast:
          type:
            - 'null'
            - integer
          description: 'With `counter`: its smallest value.'
          format: int64
        atMost:
          type:
            - 'null'
            - integer
          description: 'With `counter`: its largest value.'
          format: int64
        equals:
          type:
            - 'null'
            - integer
          description: 'With `counter`: its value.'
          format: int64
        config:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type:
            - 'null'
            - string
          description: A configuration key that has the entity tag `etag`.
        etag:
          description: 'With `config`: the key''s entity tag, as `ETag` gives it; null if the key must not exist.'
        election:
          maxLength: 200
          minLength: 1
          pattern: '^[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*(/(\.{0,2}[^\x00-,./;-?\[-^`{-\x7F][^\x00-,/;-?\[-^`{-\x7F]*|\.{3}[^\x00-,/;-?\[-^`{-\x7F]*))*$'
          type:
            - 'null'
            - string
          description: An election in which the leader of the term `term` leads.
        term:
          type:
            - 'null'
            - integer
          description: 'With `election`: the term.'
          format: int64
      additionalProperties: false
      description: 'One condition: one of `lease`, `counter`, `config` and `election`, with what goes with it.'
    TransactionOperationRequest:
      type: object
      properties:
        increment:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/IncrementOperation'
          description: Adds to a counter.
        setCounter:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/SetCounterOperation'
          description: Sets a counter.
        enqueue:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/EnqueueOperation'
          description: Puts messages into a queue.
        ack:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/AckOperation'
          description: Acknowledges messages; refused unless all of the leases are still held.
        putConfig:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/PutConfigOperation'
          description: Sets a configuration key to a JSON value.
        deleteConfig:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/DeleteConfigOperation'
          description: Removes a configuration key.
        release:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/ReleaseRequest'
          description: Ends a lease; refused unless it is still held.
        pass:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/PassOperation'
          description: Passes a fence.
        read:
          oneOf:
            - type: 'null'
            - $ref: '#/components/schemas/ReadOperation'
          description: Reads a state as it is at this place; what does not exist is null.
      additionalProperties: false
      description: 'One operation: exactly one of the members. Each takes what its own endpoint takes, and the name that the path has there.'
    TransactionReply:
      required:
        - results
        - succeeded
      type: object
      properties:
        succeeded:
          type: boolean
          description: 'Whether all conditions held: `then` was done, and not `else`.'
        results:
          type: array
          items:
            description: 'A JSON value of any kind, null included, as its sender wrote it.'
          description: 'For each operation what its own endpoint answers; null where that answers without a body, and for what does not exist.'
      description: What a transaction did.
    TransactionRequest:
      required:
        - then
      type: object
      properties:
        if:
          maxItems: 100
          type:
            - 'null'
            - array
          items:
            description: 'One condition: one of `lease`, `counter`, `config` and `election`, with what goes with it.'
            $ref: '#/components/schemas/TransactionConditionRequest'
          description: '`then` is done if all of these hold; without any, it is done in any case.'
        then:
          maxItems: 100
          type: array
          items:
            description: 'One operation: exactly one of the members. Each takes what its own endpoint takes, and the name that the path has there.'
            $ref: '#/components/schemas/TransactionOperationRequest'
          description: 'What to do then, in this order, each operation on what those before it left.'
        else:
          maxItems: 100
          type:
            - 'null'
            - array
          items:
            description: 'One operation: exactly one of the members. Each takes what its own endpoint takes, and the name that the path has there.'
            $ref: '#/components/schemas/TransactionOperationRequest'
          description: What to do if one of the conditions does not hold; nothing if left out.
      additionalProperties: false
      description: 'What to do at once, and on what conditions.'
    UnauthenticatedProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: unauthenticated
              type: string
      description: The caller is unknown.
    UnsupportedMediaTypeProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: unsupported-media-type
              type: string
      description: The body is not in a form that is taken here.
    VerifyReply:
      required:
        - valid
      type: object
      properties:
        valid:
          type: boolean
          description: Whether it was at a moment between the request and this answer.
      description: Whether a hold is valid.
    VerifyRequest:
      type: object
      properties:
        fencingToken:
          type:
            - 'null'
            - integer
          description: A fencing token; not together with `leaseId`. Holders that share the lock may have the same one.
          format: int64
        leaseId:
          maxLength: 512
          minLength: 1
          pattern: '^[^\u0000-\u001F\u007F-\u009F]+$'
          type:
            - 'null'
            - string
          description: A lease's secret; not together with `fencingToken`.
      additionalProperties: false
      description: 'Whose hold on the lock to verify: by the one or the other member, but not both.'
    WaitReply:
      required:
        - blocker
        - holds
        - lock
        - waiter
        - waitingMs
      type: object
      properties:
        lock:
          minLength: 1
          type: string
          description: What they wait for.
        waiter:
          minLength: 1
          type: string
          description: 'Who waits, as that caller named itself.'
        blocker:
          minLength: 1
          type: string
          description: 'Who must go first, as that caller named itself.'
        holds:
          type: boolean
          description: Whether that one holds the lock; otherwise they stand before the waiter in the queue.
        waitingMs:
          type: integer
          description: About how long the waiter has been waiting.
          format: int64
      description: One owner waits for another one.
    WaiterReply:
      required:
        - mode
        - owner
        - position
        - waitingMs
      type: object
      properties:
        position:
          type: integer
          description: 'Its place in the queue, from 1.'
          format: int32
        owner:
          minLength: 1
          type: string
          description: 'Who waits, as that caller named itself.'
        mode:
          description: Exclusive or shared.
          $ref: '#/components/schemas/LockMode'
        waitingMs:
          type: integer
          description: About how long it has been waiting.
          format: int64
      description: A waiter for a lock.
    WaitingBarrierReply:
      required:
        - arrived
        - name
        - parties
      type: object
      properties:
        name:
          minLength: 1
          type: string
          description: The barrier.
        parties:
          type: integer
          description: How many the participants wait for.
          format: int64
        arrived:
          type: array
          items:
            type: string
          description: 'The names of the first 100 who are there, in the order of their arrival.'
      description: A barrier in a list.
    WaitsReply:
      required:
        - deadlocks
        - items
        - truncated
      type: object
      properties:
        items:
          type: array
          items:
            description: One owner waits for another one.
            $ref: '#/components/schemas/WaitReply'
          description: 'Who waits for what, and on whom that depends; by the names of the locks, and in the order of their queues. At most some 10,000.'
        deadlocks:
          type: array
          items:
            type: array
            items:
              type: string
          description: 'Owners who wait for each other, so that none of them goes on: each deadlock with its first owner at the end again.'
        truncated:
          type: boolean
          description: Whether there was more than one answer has.
      description: Who waits for whom.
    WrongKindProblem:
      allOf:
        - $ref: '#/components/schemas/Problem'
        - required:
            - code
          type: object
          properties:
            code:
              const: wrong-kind
              type: string
      description: The name is in use for something else.
    ZooKeeperReply:
      required:
        - ensemble
        - server
        - sessionId
        - sessionTimeoutMs
        - state
      type: object
      properties:
        state:
          minLength: 1
          type: string
          description: '`connecting`, `connected` or `ended`.'
        sessionId:
          minLength: 1
          type:
            - 'null'
            - string
          description: The session's id in hexadecimal; null before the first connection.
        sessionTimeoutMs:
          type:
            - 'null'
            - integer
          description: The timeout that the servers granted; null before the first connection.
          format: int64
        server:
          minLength: 1
          type:
            - 'null'
            - string
          description: The server in use; `inside` if the service keeps its state itself; null while there is none.
        ensemble:
          type: array
          items:
            type: string
          description: The configured servers; none if the service keeps its state itself.
      description: An instance's connection to ZooKeeper.
  responses:
    forbidden-or-forbidden-host-or-forbidden-origin:
      description: 'forbidden: The caller may not do this; forbidden-host: The service has another name; forbidden-origin: Pages of this site may not ask.'
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/ForbiddenProblem'
              - allOf:
                  - $ref: '#/components/schemas/ForbiddenHostProblem'
                description: The service has another name.
              - allOf:
                  - $ref: '#/components/schemas/ForbiddenOriginProblem'
                description: Pages of this site may not ask.
          examples:
            forbidden:
              $ref: '#/components/examples/forbidden'
            forbidden-host:
              $ref: '#/components/examples/forbidden-host'
            forbidden-origin:
              $ref: '#/components/examples/forbidden-origin'
    quota-exceeded:
      description: 'quota-exceeded: The quota is used up.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/QuotaExceededProblem'
          examples:
            quota-exceeded:
              $ref: '#/components/examples/quota-exceeded'
    store-unavailable-or-draining:
      description: 'store-unavailable: ZooKeeper is not available; draining: The instance is shutting down.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/StoreUnavailableProblem'
              - allOf:
                  - $ref: '#/components/schemas/DrainingProblem'
                description: The instance is shutting down.
          examples:
            store-unavailable:
              $ref: '#/components/examples/store-unavailable'
            draining:
              $ref: '#/components/examples/draining'
    invalid-request:
      description: 'invalid-request: The request is malformed or out of range.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/InvalidRequestProblem'
          examples:
            invalid-request:
              $ref: '#/components/examples/invalid-request'
    unauthenticated:
      description: 'unauthenticated: The caller is unknown.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/UnauthenticatedProblem'
          examples:
            unauthenticated:
              $ref: '#/components/examples/unauthenticated'
    internal-error:
      description: 'internal-error: The service failed.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/InternalErrorProblem'
          examples:
            internal-error:
              $ref: '#/components/examples/internal-error'
    lock-held-or-idempotency-in-progress-or-wrong-kind:
      description: 'lock-held: The lock is held; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/LockHeldProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            lock-held:
              $ref: '#/components/examples/lock-held'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    quota-exceeded-or-too-many-waiters:
      description: 'quota-exceeded: The quota is used up; too-many-waiters: Too many waiters.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/QuotaExceededProblem'
              - allOf:
                  - $ref: '#/components/schemas/TooManyWaitersProblem'
                description: Too many waiters.
          examples:
            quota-exceeded:
              $ref: '#/components/examples/quota-exceeded'
            too-many-waiters:
              $ref: '#/components/examples/too-many-waiters'
    lease-lost:
      description: 'lease-lost: The lease is lost.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/LeaseLostProblem'
          examples:
            lease-lost:
              $ref: '#/components/examples/lease-lost'
    too-large:
      description: 'too-large: The request is too large.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/TooLargeProblem'
          examples:
            too-large:
              $ref: '#/components/examples/too-large'
    unsupported-media-type:
      description: 'unsupported-media-type: The body is not in a form that is taken here.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/UnsupportedMediaTypeProblem'
          examples:
            unsupported-media-type:
              $ref: '#/components/examples/unsupported-media-type'
    outcome-unknown:
      description: 'outcome-unknown: The outcome is unknown.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/OutcomeUnknownProblem'
          examples:
            outcome-unknown:
              $ref: '#/components/examples/outcome-unknown'
    idempotency-mismatch:
      description: 'idempotency-mismatch: The key was used for another request.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/IdempotencyMismatchProblem'
          examples:
            idempotency-mismatch:
              $ref: '#/components/examples/idempotency-mismatch'
    idempotency-in-progress-or-wrong-kind:
      description: 'idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/IdempotencyInProgressProblem'
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    lock-held-or-conversion-conflict-or-idempotency-in-progress-or-wrong-kind:
      description: 'lock-held: The lock is held; conversion-conflict: Another holder wants the lock alone; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/LockHeldProblem'
              - allOf:
                  - $ref: '#/components/schemas/ConversionConflictProblem'
                description: Another holder wants the lock alone.
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            lock-held:
              $ref: '#/components/examples/lock-held'
            conversion-conflict:
              $ref: '#/components/examples/conversion-conflict'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    wrong-kind:
      description: 'wrong-kind: The name is in use for something else.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/WrongKindProblem'
          examples:
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    not-elected-or-idempotency-in-progress-or-wrong-kind:
      description: 'not-elected: The candidate was not elected; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/NotElectedProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            not-elected:
              $ref: '#/components/examples/not-elected'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    precondition-failed:
      description: 'precondition-failed: The precondition does not hold.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/PreconditionFailedProblem'
          examples:
            precondition-failed:
              $ref: '#/components/examples/precondition-failed'
    not-found:
      description: 'not-found: There is nothing here.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/NotFoundProblem'
          examples:
            not-found:
              $ref: '#/components/examples/not-found'
    in-use-or-idempotency-in-progress-or-wrong-kind:
      description: 'in-use: Somebody uses it; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/InUseProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            in-use:
              $ref: '#/components/examples/in-use'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    no-permits-or-limit-mismatch-or-idempotency-in-progress-or-wrong-kind:
      description: 'no-permits: There are not enough free permits; limit-mismatch: Others use another limit; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/NoPermitsProblem'
              - allOf:
                  - $ref: '#/components/schemas/LimitMismatchProblem'
                description: Others use another limit.
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            no-permits:
              $ref: '#/components/examples/no-permits'
            limit-mismatch:
              $ref: '#/components/examples/limit-mismatch'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    group-full-or-name-taken-or-idempotency-in-progress-or-wrong-kind:
      description: 'group-full: The group is full; name-taken: The name is another principal''s; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/GroupFullProblem'
              - allOf:
                  - $ref: '#/components/schemas/NameTakenProblem'
                description: The name is another principal's.
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            group-full:
              $ref: '#/components/examples/group-full'
            name-taken:
              $ref: '#/components/examples/name-taken'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    limit-mismatch-or-idempotency-in-progress-or-wrong-kind:
      description: 'limit-mismatch: Others use another limit; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/LimitMismatchProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            limit-mismatch:
              $ref: '#/components/examples/limit-mismatch'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    too-few-members-or-wrong-kind:
      description: 'too-few-members: There are too few members; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/TooFewMembersProblem'
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            too-few-members:
              $ref: '#/components/examples/too-few-members'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    counter-out-of-range-or-idempotency-in-progress-or-wrong-kind:
      description: 'counter-out-of-range: The counter is out of range; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/CounterOutOfRangeProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            counter-out-of-range:
              $ref: '#/components/examples/counter-out-of-range'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    counter-out-of-range-or-wrong-kind:
      description: 'counter-out-of-range: The counter is out of range; wrong-kind: The name is in use for something else.'
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/CounterOutOfRangeProblem'
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            counter-out-of-range:
              $ref: '#/components/examples/counter-out-of-range'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    barrier-incomplete-or-limit-mismatch-or-name-taken-or-idempotency-in-progress-or-wrong-kind:
      description: 'barrier-incomplete: Not all participants came in time; limit-mismatch: Others use another limit; name-taken: The name is another principal''s; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/BarrierIncompleteProblem'
              - allOf:
                  - $ref: '#/components/schemas/LimitMismatchProblem'
                description: Others use another limit.
              - allOf:
                  - $ref: '#/components/schemas/NameTakenProblem'
                description: The name is another principal's.
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            barrier-incomplete:
              $ref: '#/components/examples/barrier-incomplete'
            limit-mismatch:
              $ref: '#/components/examples/limit-mismatch'
            name-taken:
              $ref: '#/components/examples/name-taken'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    not-loaded-or-idempotency-in-progress-or-wrong-kind:
      description: 'not-loaded: The value is not there yet; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/NotLoadedProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            not-loaded:
              $ref: '#/components/examples/not-loaded'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    rate-limited-or-quota-exceeded-or-too-many-waiters:
      description: 'rate-limited: Too much at once; quota-exceeded: The quota is used up; too-many-waiters: Too many waiters.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/RateLimitedProblem'
              - allOf:
                  - $ref: '#/components/schemas/QuotaExceededProblem'
                description: The quota is used up.
              - allOf:
                  - $ref: '#/components/schemas/TooManyWaitersProblem'
                description: Too many waiters.
          examples:
            rate-limited:
              $ref: '#/components/examples/rate-limited'
            quota-exceeded:
              $ref: '#/components/examples/quota-exceeded'
            too-many-waiters:
              $ref: '#/components/examples/too-many-waiters'
    stale-token-or-idempotency-in-progress-or-wrong-kind:
      description: 'stale-token: The fencing token is too old; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/StaleTokenProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            stale-token:
              $ref: '#/components/examples/stale-token'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    queue-full-or-idempotency-in-progress-or-wrong-kind:
      description: 'queue-full: The queue is full; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/QueueFullProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            queue-full:
              $ref: '#/components/examples/queue-full'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    message-not-found:
      description: 'message-not-found: There is no such message.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/MessageNotFoundProblem'
          examples:
            message-not-found:
              $ref: '#/components/examples/message-not-found'
    message-leased-or-idempotency-in-progress-or-wrong-kind:
      description: 'message-leased: A consumer has the message; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/MessageLeasedProblem'
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            message-leased:
              $ref: '#/components/examples/message-leased'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    counter-out-of-range-or-stale-token-or-queue-full-or-idempotency-in-progress-or-wrong-kind:
      description: 'counter-out-of-range: The counter is out of range; stale-token: The fencing token is too old; queue-full: The queue is full; idempotency-in-progress: The first request with this key is still being served; wrong-kind: The name is in use for something else.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/CounterOutOfRangeProblem'
              - allOf:
                  - $ref: '#/components/schemas/StaleTokenProblem'
                description: The fencing token is too old.
              - allOf:
                  - $ref: '#/components/schemas/QueueFullProblem'
                description: The queue is full.
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
              - allOf:
                  - $ref: '#/components/schemas/WrongKindProblem'
                description: The name is in use for something else.
          examples:
            counter-out-of-range:
              $ref: '#/components/examples/counter-out-of-range'
            stale-token:
              $ref: '#/components/examples/stale-token'
            queue-full:
              $ref: '#/components/examples/queue-full'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress'
            wrong-kind:
              $ref: '#/components/examples/wrong-kind'
    state-locked:
      description: 'state-locked: The state is locked.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/StateLockedProblem'
          examples:
            state-locked:
              $ref: '#/components/examples/state-locked'
    store-unavailable-or-draining-or-idempotency-in-progress:
      description: 'store-unavailable: ZooKeeper is not available; draining: The instance is shutting down; idempotency-in-progress: The first request with this key is still being served.'
      headers:
        Retry-After:
          description: Seconds after which trying again may make sense.
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/StoreUnavailableProblem'
              - allOf:
                  - $ref: '#/components/schemas/DrainingProblem'
                description: The instance is shutting down.
              - allOf:
                  - $ref: '#/components/schemas/IdempotencyInProgressProblem'
                description: The first request with this key is still being served.
          examples:
            store-unavailable:
              $ref: '#/components/examples/store-unavailable'
            draining:
              $ref: '#/components/examples/draining'
            idempotency-in-progress:
              $ref: '#/components/examples/idempotency-in-progress-503'
    forbidden-host:
      description: 'forbidden-host: The service has another name.'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/ForbiddenHostProblem'
          examples:
            forbidden-host:
              $ref: '#/components/examples/forbidden-host'
  examples:
    forbidden:
      summary: The caller may not do this
      value:
        type: /problems/forbidden
        title: The caller may not do this
        status: 403
        detail: You lack the permission 'use locks/report'.
        code: forbidden
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        missing: use locks/report
    forbidden-host:
      summary: The service has another name
      value:
        type: /problems/forbidden-host
        title: The service has another name
        status: 403
        detail: '''evil.example'' is not a name of this service; the setting LockService:AllowedHosts adds names. Nothing was done.'
        code: forbidden-host
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    forbidden-origin:
      summary: Pages of this site may not ask
      value:
        type: /problems/forbidden-origin
        title: Pages of this site may not ask
        status: 403
        detail: Web pages of 'https://evil.example' may not use this service; the setting LockService:AllowedOrigins lets them. Nothing was done.
        code: forbidden-origin
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    quota-exceeded:
      summary: The quota is used up
      value:
        type: /problems/quota-exceeded
        title: The quota is used up
        status: 429
        detail: 'There is no room for more waiting requests: 5000 of 5000 are in use. Nothing was done.'
        code: quota-exceeded
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
        what: waiting requests
        used: 5000
        limit: 5000
    store-unavailable:
      summary: ZooKeeper is not available
      value:
        type: /problems/store-unavailable
        title: ZooKeeper is not available
        status: 503
        detail: ZooKeeper could not be reached in time. Nothing was done.
        code: store-unavailable
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
    draining:
      summary: The instance is shutting down
      value:
        type: /problems/draining
        title: The instance is shutting down
        status: 503
        detail: This instance is shutting down; nothing was done.
        code: draining
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 100
    invalid-request:
      summary: The request is malformed or out of range
      value:
        type: /problems/invalid-request
        title: The request is malformed or out of range
        status: 400
        detail: 'name must have 1 to 200 bytes of letters and digits of any script, in Unicode''s form C, and of . _ : @ ~ - /, must not begin with a dot, and must have no part between slashes that is empty, . or ..'
        code: invalid-request
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        errors:
          name:
            - 'must have 1 to 200 bytes of letters and digits of any script, in Unicode''s form C, and of . _ : @ ~ - /, must not begin with a dot, and must have no part between slashes that is empty, . or ..'
    unauthenticated:
      summary: The caller is unknown
      value:
        type: /problems/unauthenticated
        title: The caller is unknown
        status: 401
        detail: 'The request needs a key or token: Authorization: Bearer <key>.'
        code: unauthenticated
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    internal-error:
      summary: The service failed
      value:
        type: /problems/internal-error
        title: The service failed
        status: 500
        detail: The service failed in a way that was not foreseen; its log has the details.
        code: internal-error
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    lock-held:
      summary: The lock is held
      value:
        type: /problems/lock-held
        title: The lock is held
        status: 409
        detail: The lock 'report' is held by 'billing-7'.
        code: lock-held
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
        holders:
          - owner: billing-7
            mode: exclusive
            fencingToken: 4294967338
            acquiredAt: '2026-01-31T09:15:00.000Z'
            remainingMs: 21500
            metadata:
              job: '42'
        queueLength: 0
    idempotency-in-progress:
      summary: The first request with this key is still being served
      value:
        type: /problems/idempotency-in-progress
        title: The first request with this key is still being served
        status: 409
        detail: The first request with this key is still being served.
        code: idempotency-in-progress
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
    wrong-kind:
      summary: The name is in use for something else
      value:
        type: /problems/wrong-kind
        title: The name is in use for something else
        status: 409
        detail: The name holds something of another kind.
        code: wrong-kind
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    too-many-waiters:
      summary: Too many waiters
      value:
        type: /problems/too-many-waiters
        title: Too many waiters
        status: 429
        detail: 'This instance already serves 10000 waiters, which is its limit.'
        code: too-many-waiters
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
    lease-lost:
      summary: The lease is lost
      value:
        type: /problems/lease-lost
        title: The lease is lost
        status: 410
        detail: 'This lease has ended, was released, or never was.'
        code: lease-lost
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    too-large:
      summary: The request is too large
      value:
        type: /problems/too-large
        title: The request is too large
        status: 413
        detail: The body has more than 1 MiB.
        code: too-large
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    unsupported-media-type:
      summary: The body is not in a form that is taken here
      value:
        type: /problems/unsupported-media-type
        title: The body is not in a form that is taken here
        status: 415
        detail: 'The body must be JSON in UTF-8 and say so: Content-Type: application/json.'
        code: unsupported-media-type
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    outcome-unknown:
      summary: The outcome is unknown
      value:
        type: /problems/outcome-unknown
        title: The outcome is unknown
        status: 504
        detail: 'ZooKeeper''s answer was lost: what was asked may have happened or not.'
        code: outcome-unknown
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    idempotency-mismatch:
      summary: The key was used for another request
      value:
        type: /problems/idempotency-mismatch
        title: The key was used for another request
        status: 422
        detail: This key was used for another request. Take a new key for a new request.
        code: idempotency-mismatch
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    conversion-conflict:
      summary: Another holder wants the lock alone
      value:
        type: /problems/conversion-conflict
        title: Another holder wants the lock alone
        status: 409
        detail: 'Another holder of the lock waits to have it alone, and so for you: release the lock, and acquire it anew. You still share it.'
        code: conversion-conflict
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    not-elected:
      summary: The candidate was not elected
      value:
        type: /problems/not-elected
        title: The candidate was not elected
        status: 409
        detail: In the election 'scheduler' 'node-3' leads.
        code: not-elected
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
        leader:
          candidate: node-3
          value:
            address: 10.0.0.3:7000
          term: 4294967338
          electedAt: '2026-01-31T09:15:00.000Z'
          remainingMs: 21500
    precondition-failed:
      summary: The precondition does not hold
      value:
        type: /problems/precondition-failed
        title: The precondition does not hold
        status: 412
        detail: The counter 'invoices' is not as If-Match or If-None-Match asks; it stays as it is.
        code: precondition-failed
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    not-found:
      summary: There is nothing here
      value:
        type: /problems/not-found
        title: There is nothing here
        status: 404
        detail: There is no counter 'invoices'; the first increment creates it.
        code: not-found
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    in-use:
      summary: Somebody uses it
      value:
        type: /problems/in-use
        title: Somebody uses it
        status: 409
        detail: The semaphore 'licences' is in use; with force=true all leases on its permits end.
        code: in-use
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
    no-permits:
      summary: There are not enough free permits
      value:
        type: /problems/no-permits
        title: There are not enough free permits
        status: 409
        detail: The semaphore 'licences' has 0 free permits of 5.
        code: no-permits
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
        limit: 5
        available: 0
        holders:
          - owner: billing-7
            permits: 2
            fencingToken: 4294967338
            acquiredAt: '2026-01-31T09:15:00.000Z'
            remainingMs: 21500
            metadata:
              job: '42'
        queueLength: 0
    limit-mismatch:
      summary: Others use another limit
      value:
        type: /problems/limit-mismatch
        title: Others use another limit
        status: 409
        detail: 'The work of the group ''workers'' is divided into 64 partitions, not into 32.'
        code: limit-mismatch
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
        limit: 64
    group-full:
      summary: The group is full
      value:
        type: /problems/group-full
        title: The group is full
        status: 409
        detail: 'The group ''workers'' is full: it may have 1000 members.'
        code: group-full
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
    name-taken:
      summary: The name is another principal's
      value:
        type: /problems/name-taken
        title: The name is another principal's
        status: 409
        detail: Another principal is 'worker-3' in 'workers'. Take a name of your own.
        code: name-taken
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    too-few-members:
      summary: There are too few members
      value:
        type: /problems/too-few-members
        title: There are too few members
        status: 409
        detail: The group 'workers' has 1 of 3 members.
        code: too-few-members
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
        present:
          - worker-3
    counter-out-of-range:
      summary: The counter is out of range
      value:
        type: /problems/counter-out-of-range
        title: The counter is out of range
        status: 409
        detail: 'The counter ''invoices'' is 1000000 and stays so: the result would be out of range.'
        code: counter-out-of-range
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        value: 1000000
    barrier-incomplete:
      summary: Not all participants came in time
      value:
        type: /problems/barrier-incomplete
        title: Not all participants came in time
        status: 409
        detail: At the barrier 'start' 2 of 3 participants were there.
        code: barrier-incomplete
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
        arrived:
          - w-1
          - w-2
        parties: 3
    not-loaded:
      summary: The value is not there yet
      value:
        type: /problems/not-loaded
        title: The value is not there yet
        status: 409
        detail: 'Another caller computes the value ''prices'', and was not ready in time.'
        code: not-loaded
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
    rate-limited:
      summary: Too much at once
      value:
        type: /problems/rate-limited
        title: Too much at once
        status: 429
        detail: 'Of the limit ''mail'' 0 are left, which is not enough.'
        code: rate-limited
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 600
        name: mail
        allowed: false
        remaining: 0
        resetMs: 60000
    stale-token:
      summary: The fencing token is too old
      value:
        type: /problems/stale-token
        title: The fencing token is too old
        status: 409
        detail: 'At the fence ''archive'' the token 4294967338 has passed, which is higher.'
        code: stale-token
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        highest: 4294967338
    queue-full:
      summary: The queue is full
      value:
        type: /problems/queue-full
        title: The queue is full
        status: 409
        detail: 'The queue ''mails'' is full: it may have 100000 messages.'
        code: queue-full
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
    message-not-found:
      summary: There is no such message
      value:
        type: /problems/message-not-found
        title: There is no such message
        status: 404
        detail: 'The queue ''mails'' has no such message, or not any more.'
        code: message-not-found
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    message-leased:
      summary: A consumer has the message
      value:
        type: /problems/message-leased
        title: A consumer has the message
        status: 409
        detail: 'A consumer has the message; it stays as it is. To remove it all the same, ask with force=true.'
        code: message-leased
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
    state-locked:
      summary: The state is locked
      value:
        type: /problems/state-locked
        title: The state is locked
        status: 423
        detail: The lock 'terraform:shop' is held by 'ann@pc'.
        code: state-locked
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
        ID: 518e0cf3-3bc1-764e-c5ce-06ba408291d0
        Who: ann@pc
        Operation: OperationTypeApply
        Created: '2026-01-31T09:15:00.000Z'
    idempotency-in-progress-503:
      summary: The first request with this key is still being served
      value:
        type: /problems/idempotency-in-progress
        title: The first request with this key is still being served
        status: 503
        detail: The first request with this key is still being served.
        code: idempotency-in-progress
        traceId: 4bf92f3577b34da6a3ce929d0e0e4736
        retryAfterMs: 1000
  securitySchemes:
    key:
      type: http
      description: 'An API key, or a JSON Web Token.'
      scheme: bearer
security:
  - key: [ ]
  - { }
tags:
  - name: Locks
    description: 'Leased locks with fencing tokens, single ones and several at once.'
  - name: Leases
    description: 'Leases of all kinds, for their holders.'
  - name: Elections
    description: 'One of many candidates leads, and everybody sees who.'
  - name: Semaphores
    description: 'Leases on a limited number of permits, or on the members of a pool.'
  - name: Groups
    description: 'Who is there, and who does what.'
  - name: Counters
    description: Counters of 64 bits.
  - name: Barriers
    description: 'Participants wait for one another, and go on together.'
  - name: Configuration
    description: 'Versioned bodies of any type, followed by many.'
  - name: Once
    description: 'One computes a value, the others get it: a cache''s guard against a stampede.'
  - name: Rate limits
    description: 'How often something may happen, over all instances.'
  - name: Fences
    description: For resources that cannot remember the highest fencing token.
  - name: Queues
    description: Queues whose messages are leased and acknowledged.
  - name: Schedules
    description: Put a message into a queue at each of their times.
  - name: Transactions
    description: 'Several changes at once, on conditions: all of them or none.'
  - name: Idempotency
    description: What is remembered of requests under keys.
  - name: Terraform
    description: 'States of Terraform and OpenTofu, with locks.'
  - name: Dapr
    description: 'Dapr''s lock API, for programs that use it already.'
  - name: Service
    description: What the service tells of itself.

/* An exclusive lock: grant, renewal, release, expiry with and without a handover, repair, and re-creation. Each instance serves one client. */

#define TTL 1  /* in ticks of Clock; a raised TTL is one tick longer */
#define UNKNOWN 255  /* the version of a znode that is missing */
#ifndef REQUESTS
#define REQUESTS 4
#endif
#include "store.pml"

mtype = { Acquire, Renew, Raise, Release, Expire, HandOver, Repair };

byte now;                   /* never compared between machines: each party only measures a TTL from an event of its own */
byte valid_until[2];        /* until when each client relies on its lease */
byte token[REQUESTS + 1];   /* the token that was returned for each grant, in commit order; 0 if none has been returned yet */
byte grants;

active proctype Clock() {
  now++;
  now++
}

/* A write that changes the document also deletes the lease znode that it saw, which a re-created lock cannot have (LeaseDocumentPolicy). */
#ifdef NO_CHILD_CHECK
#define SAME_LEASE true
#else
#define SAME_LEASE (quorum.value == seen.value && !quorum.lost)
#endif
/* An expiry deletes that znode with a version check, so a renewal that commits first wins. */
#ifdef NO_LEASE_VERSION
#define NOT_RENEWED true
#else
#define NOT_RENEWED (quorum.renewals == seen.renewals)
#endif
#define SAME_DOCUMENT (quorum.exists && quorum.version == seen.version && SAME_LEASE)
#define ACCEPTED ( \
  (operation == Acquire && !quorum.exists) || \
  (RENEWS && quorum.value == lease && !quorum.lost) || \
  (operation == Repair && quorum.exists && quorum.version == seen.version && quorum.directory == seen.directory) || \
  (operation == Release && SAME_DOCUMENT) || \
  ((operation == Expire || operation == HandOver) && SAME_DOCUMENT && NOT_RENEWED))
#define RENEWS (operation == Renew || operation == Raise)
#define GRANTS (operation == Acquire || operation == HandOver)

inline apply() {
  if
  :: RENEWS ->
#ifdef NO_MONOTONIC_TTL
     quorum.raised = (operation == Raise);
#else
     quorum.raised = quorum.raised || operation == Raise;
#endif
     quorum.renewals++
  :: operation == Repair ->  /* the lease becomes a delay of the same TTL, which no client can renew (LeaseRepair) */
#ifndef NO_NEW_NAME
     quorum.value = seen.value + REQUESTS;
#endif
     quorum.version++; quorum.directory++; quorum.renewals = 0; quorum.lost = false
  :: GRANTS ->
     quorum.version = (quorum.exists -> quorum.version + 1 : 0);
     quorum.exists = true; quorum.value = lease; quorum.renewals = 0; quorum.raised = false;
     grants++; grant = grants
  :: else -> quorum.exists = false; quorum.version = 0; quorum.value = 0; quorum.renewals = 0; quorum.raised = false
  fi
}

inline respond() {
  if
  :: committed && GRANTS ->
#ifdef NO_ZXID_TOKEN
     token[grant] = (operation == HandOver -> seen.version + 2 : 1);  /* the document's version, counted from 1 */
#else
     token[grant] = stamp;
#endif
     for (i : 1 .. grants) {
       check(increasing_tokens, token[i] == 0 || i == grant || (i < grant -> token[i] < token[grant] : token[i] > token[grant]))
     };
     i = 0
  :: !committed && GRANTS -> lease = 0
  :: else
  fi;
  if
  :: committed && (GRANTS || RENEWS) ->
#ifdef NO_SEND_TIME
     sent = now;
#endif
     /* The client relies on its best response, because it cannot tell in which order its renewals were applied. */
     i = sent + TTL + (operation == Raise);
     valid_until[me] = (i > valid_until[me] -> i : valid_until[me]);
     i = 0;
     check(exclusion, now >= valid_until[0] || now >= valid_until[1])
  :: else
  fi;
  operation = 0; sent = 0; grant = 0
}

active [2] proctype Instance() {
  INSTANCE_STATE;
  mtype operation;
  byte lease;    /* the name of the client's lease znode; names are never reused */
  byte sent;     /* when the client sent its request */
  byte seen_at;  /* when the instance first read this version of the lease znode (LeaseExpiryTable) */
  byte grant, i;
end:
  do
  :: atomic {
       requests > 0 ->
       seen_at = (quorum.value == seen.value && quorum.renewals == seen.renewals -> seen_at : now);
       read();
       seen.zxid = 0; seen_at = (seen.exists && !seen.lost -> seen_at : 0);
       seen.renewals = (seen.lost -> UNKNOWN : seen.renewals)
     }
  :: d_step { requests > 0 && quorum.exists && quorum.directory == 0 && !quorum.lost -> quorum.lost = true }  /* one znode is lost */
  :: atomic {
       requests > 0 ->
       if
       :: operation = Acquire
       :: lease != 0 -> operation = Renew
       :: lease != 0 -> operation = Raise
       :: seen.lost -> operation = Repair
       :: lease != 0 && seen.value == lease -> operation = Release; valid_until[me] = 0; lease = 0
       :: seen.exists && !seen.lost && now >= seen_at + TTL + seen.raised -> operation = Expire
       :: seen.exists && !seen.lost && now >= seen_at + TTL + seen.raised -> operation = HandOver
       fi;
       lease = (GRANTS -> requests : lease);
       sent = now;
       requests--
     };
     commit(ACCEPTED)
  od
}

/* A counter, which stands for every document without children: increments, deletion, the tombstone sweep, and re-creation. */

#ifndef REQUESTS
#define REQUESTS 6
#endif
#include "store.pml"

mtype = { Increment, Delete, Sweep };

/* A write is a create if the instance saw no znode. Otherwise it checks the versions of the znode and of its directory (DocumentNode). */
#ifdef NO_DIRECTORY_VERSION
#define SAME_DIRECTORY true
#else
#define SAME_DIRECTORY (quorum.directory == seen.directory)
#endif
#define ACCEPTED (quorum.exists == seen.exists && (!seen.exists || (quorum.version == seen.version && SAME_DIRECTORY)))

inline change(tree) {
  tree.version = (seen.exists && operation != Sweep -> seen.version + 1 : 0);
  tree.value = (operation == Increment -> seen.value + 1 : 0);
  tree.exists = (operation != Sweep);
  tree.directory = tree.directory + (operation == Sweep)
}

inline apply() {
  /* The write replaces exactly the state from which it was decided. */
  check(no_lost_update, !seen.exists || quorum.zxid == seen.zxid + 1);
  change(quorum)
}

inline respond() {
  if
  :: committed -> change(seen); seen.zxid = stamp  /* the cache holds what was written */
  :: else
  fi;
  operation = 0
}

/* At any moment, the other servers may elect a new leader. The old one keeps answering reads and syncs, but commits nothing. */
active proctype Election() {
  atomic {
    copy(deposed, quorum);
    if
    :: at_deposed[0] = true
    :: at_deposed[1] = true
    fi
  }
}

active [2] proctype Instance() {
  INSTANCE_STATE;
  mtype operation;
  byte old;
end:
  do
  :: read()
  :: d_step { old = seen.directory; read(); seen.directory = old; old = 0 }  /* a sweep reads the directory first (ObsoleteZnodeDeleter) */
#ifdef NO_DIRECTORY_FIRST
  :: seen.directory = quorum.directory
#endif
  :: linearizable_read()
  :: atomic {  /* a write is decided from the cache, however old that is */
       requests > 0 -> requests--;
       if
       :: operation = Increment
       :: seen.value > 0 -> operation = Delete
       :: seen.exists && seen.value == 0 -> operation = Sweep  /* at any time: no waiting period is assumed */
       fi
     };
     commit(ACCEPTED)
  od
}

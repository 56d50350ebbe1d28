rules:
  unpinned-uses:
    config:
      # The actions of GitHub and Docker, whose runners and tools the build trusts anyway, may follow a version tag. Any other needs a hash.
      policies:
        actions/*: ref-pin
        github/*: ref-pin
        docker/*: ref-pin
        "*": hash-pin

# One pull request a month for each ecosystem. Security updates do not wait for the schedule.
version: 2
updates:
  - package-ecosystem: nuget
    directories: [/]
    schedule: { interval: monthly }
    groups: { nuget: { patterns: ["*"] } }
  - package-ecosystem: npm
    directories: [/clients/typescript, /tests/integration/LockService.Integration.Tests/Interop/Clients]
    schedule: { interval: monthly }
    groups: { npm: { patterns: ["*"] } }
  - package-ecosystem: maven
    directories: [/clients/java]
    schedule: { interval: monthly }
    groups: { maven: { patterns: ["*"] } }
  - package-ecosystem: pip
    directories: [/clients/python, /deploy/site]
    schedule: { interval: monthly }
    groups: { pip: { patterns: ["*"] } }
  - package-ecosystem: docker
    directories: [/]
    schedule: { interval: monthly }
    groups: { docker: { patterns: ["*"] } }
  - package-ecosystem: github-actions
    directories: [/]
    schedule: { interval: monthly }
    groups: { github-actions: { patterns: ["*"] } }

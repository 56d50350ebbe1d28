name: Bug report
description: The service, a client or lockctl does not behave as documented.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        Report vulnerabilities privately, as the [security policy](https://example.com/lockservice/lockservice/security/policy) describes.

        Remove API keys, tokens and the ids of active leases from everything that you paste.
  - type: textarea
    id: problem
    attributes:
      label: Problem
      description: What happened, and what did you expect?
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The `version` field of `GET /v1/status`.
    validations:
      required: true
  - type: textarea
    id: request
    attributes:
      label: Request
      description: The request that you sent, for example as a `curl` command.
      render: shell
  - type: textarea
    id: response
    attributes:
      label: Response
      description: The status code, the body and the `X-Request-Id` header. `curl -i` prints them.
      render: text
  - type: textarea
    id: log
    attributes:
      label: Log lines
      description: The lines of the service's log that contain that request id.
      render: text

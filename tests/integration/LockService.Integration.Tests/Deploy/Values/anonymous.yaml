settings: { Anonymous: true }

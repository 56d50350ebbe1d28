secrets: { principals: principals, tls: certificate }

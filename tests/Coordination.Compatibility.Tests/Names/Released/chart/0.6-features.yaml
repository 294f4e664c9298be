# The fewest values for each optional feature.
image: coordination:0.6.117
defaults: "0.6"
trial: { enabled: true, storage: 5Gi }
host:
  settings: { Runs: { DefaultTimeout: "00:05:00" } }
  consensus: { voters: [{ name: judge }] }
api:
  tools: [{ name: pay, description: Pays., agentType: pay }]
  tokensSecret: tokens
ingress: { host: agents.example.org }
teams:
  payments: { voters: [judge], locks: [account/], publishes: ["Shop:Paid"], subscribes: ["Shop:Ordered"], tenant: acme }
  desk: { forPeople: true }
workers:
  - { type: pay, team: payments, language: csharp, image: "pay:1", successor: pay.2 }
  - { type: pay, team: payments, language: csharp, image: "pay:2", definition: pay.2, continuesFrom: [pay.v0], autoscaling: { enabled: true } }
  - { type: judge, team: payments, language: python, image: "judge:1", secrets: [bank], gateway: { secrets: [openai] } }
metrics: { enabled: true, podMonitor: true, alerts: true, dashboard: true, prometheusUrl: "http://prometheus:9090" }

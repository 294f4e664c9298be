# The fewest values for existing servers, with a worker in each language.
image: coordination:0.6.117
database: { host: postgres.example.org }
broker: { hosts: ["rabbit-1:5672"], management: "http://rabbit-1:15672" }
setup: { secret: setup-login }
host: { secret: host-login }
teams:
  payments: { secret: payments-login }
workers:
  - { type: pay, team: payments, language: csharp, image: "pay:1" }
  - { type: refund, team: payments, language: python, image: "refund:1" }
  - { type: judge, team: payments, language: typescript, image: "judge:1" }

#!/bin/sh
# Starts RabbitMQ in Docker Compose. A node imports its definitions at every start, which would recreate the shared user
# coordination-agent after an operator has deleted it. So only a node without data gets the definitions with that user.
# An import deletes nothing: a node that has the user keeps it.
set -eu
if [ -d /var/lib/rabbitmq/mnesia/rabbit@rabbitmq ]; then
    # The settings are mounted read-only, so the node reads a copy that names the other file.
    rm -rf /tmp/conf.d
    cp -RL /etc/rabbitmq/conf.d /tmp/conf.d
    sed -i 's|/run/coordination/definitions.json|/run/coordination/definitions.restart.json|' /tmp/conf.d/20-coordination.conf
    export RABBITMQ_CONFIG_FILES=/tmp/conf.d
fi
exec rabbitmq-server

# The fewest values for a trial.
image: coordination:0.6.117
trial: { enabled: true }

"""Makes the application's agent durable."""

from app import clerk

from coordination import serve
from coordination.langgraph import durable

# A run makes one refund for each order. If your bank takes an idempotency key, pass it coordination.current_key(),
# and add "effect_class": "keyed".
desk = durable("desk.v1", clerk, reads=["find_order"], effects={"refund": {"scope": ["order"]}})

if __name__ == "__main__":
    serve([desk], defaults="0.7")

from coordination import Context, Model, agent, serve


class Order(Model):
    cents: int


@agent("shop.v1")
async def shop(order: Order, ctx: Context) -> bool:
    approved = await ctx.ask("refund", f"Refund {order.cents} cents?", bool)
    if approved:
        await ctx.effect("pay", "keyed", order, lambda key: print(f"Paying {order.cents} cents with the key {key}"))
    return approved


if __name__ == "__main__":
    serve([shop], defaults="0.7")

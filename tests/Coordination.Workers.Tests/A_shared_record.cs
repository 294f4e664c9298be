using System.Text.Json;

namespace Coordination.Workers.Tests;

[Trait("req", "STA-02")]
public sealed class A_shared_record
{
    private sealed record Address(string City);

    private sealed record Fees(int Fee, Address Address, Dictionary<string, int> Open);

    [Fact]
    public void Keeps_the_members_that_the_agent_does_not_declare_but_not_the_keys_that_it_removes()
    {
        var stored = new
        {
            fee = 1,
            status = "open",
            address = new { city = "Bern", zip = "3000" },
            open = new { a = 1, b = 2 },
        };
        var context = new TestAgentContext { Records = { ["account/17"] = stored } };

        var account = context.Record<Fees>("account/17");
        account.Set(new Fees(5, new Address("Basel"), new(StringComparer.Ordinal) { ["a"] = 1 }));

        account.Version.ShouldBe(1);
        context
            .Record<JsonElement>("account/17")
            .Value.GetRawText()
            .ShouldBe("""{"fee":5,"address":{"city":"Basel","zip":"3000"},"open":{"a":1},"status":"open"}""");
    }

    [Fact]
    public async Task Starts_each_attempt_from_its_stored_value_and_with_a_higher_token()
    {
        var context = new TestAgentContext { FencingToken = 7, Records = { ["n"] = 1 } };
        context.Record<int>("n").Set(context.Record<int>("n").Value + 1);

        var next = await context.NextAttemptAsync();

        (context.Record<int>("n").Value, next.Record<int>("n").Value, next.FencingToken).ShouldBe((2, 1, 8));
        (next.Record<Address>("new").Value, next.Record<Address>("new").Version).ShouldBe((null, 0));
    }

    [Fact]
    public void Refuses_a_value_of_another_shape_and_keeps_its_value_when_a_new_one_is_too_large()
    {
        var context = new TestAgentContext { Records = { ["n"] = "text" } };

        Should.Throw<PermanentFailure>(() => context.Record<Address>("n")).Message.ShouldContain("records.n");
        Should.Throw<PermanentFailure>(() => context.Record<string>("n").Set(new string('x', 33_000)));

        context.Record<string>("n").Value.ShouldBe("text");
    }
}

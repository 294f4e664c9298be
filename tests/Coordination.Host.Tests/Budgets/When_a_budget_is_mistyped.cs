using System.Globalization;
using Coordination.Host.Budgets;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests.Budgets;

/// <summary>No server is needed to learn the cause.</summary>
public sealed class When_a_budget_is_mistyped
{
    [Theory]
    [InlineData("-5", "must be more than 0")]
    [InlineData("0", "must be more than 0")]
    [InlineData("0.0000001", "is too small")]
    [InlineData("1000000001", "is too large")]
    [InlineData("1e99", "is too large")]
    [InlineData("1e999", "is too large")]
    [InlineData("5,5", "contains a comma")]
    [InlineData("1,000", "contains a comma")]
    [InlineData("five", "is not a number")]
    [InlineData("NaN", "is not a number")]
    [InlineData("Infinity", "is not a number")]
    [InlineData("5€", "is not a number")]
    [InlineData("", "is not a number")]
    public async Task Every_command_refuses_the_amount_with_its_cause(string amount, string cause)
    {
        UseDecimalComma();
        foreach (var line in new[] { "budgets set agent a --per day --usd", "budgets raise id --usd", "submit plan.json --budget" })
        {
            var typed = await Typed.RunAsync([.. line.Split(' '), amount, "--json"]);

            typed.ExitCode.ShouldBe(ExitCode.Usage);
            typed.Json.GetProperty("error").GetProperty("message").GetString()!.ShouldContain($"'{amount}' {cause}");
        }
    }

    [Theory]
    [InlineData("5.50", "5.5")]
    [InlineData("$5", "5")]
    [InlineData(" .25 ", "0.25")]
    [InlineData("0.000001", "0.000001")]
    [InlineData("1e9", "1000000000")]
    public void A_valid_amount_means_the_same_in_every_culture(string text, string usd)
    {
        UseDecimalComma();

        Amounts.Usd("--usd", text)!.Value.ToString(CultureInfo.InvariantCulture).ShouldBe(usd);
    }

    [Theory]
    [InlineData("budgets set agent a --per day", "Give --usd, --tokens or both.")]
    [InlineData("budgets raise id", "Give --usd, --tokens or both.")]
    [InlineData("budgets raise id --tokens 0", "--tokens '0' must be more than 0.")]
    [InlineData("budgets raise id --tokens 5.000", "must be a whole number without separators")]
    [InlineData("budgets raise id --tokens 2M", "--tokens '2M' is not a number")]
    [InlineData("budgets raise id --tokens 1000000000000001", "is too large")]
    [InlineData("budgets set agent a --usd 5", "--per")]
    [InlineData("budgets set agent a --usd 5 --per week", "--per 'week' is unknown. It must be one of hour, day, month.")]
    [InlineData("budgets set agent a --usd 5 --per 1", "--per '1' is unknown")]
    [InlineData("budgets set agent a --usd 5 --per day --mode holt", "(did you mean 'hold'?)")]
    [InlineData("budgets set caller a --usd 5 --per day", "The scope 'caller' is unknown. It must be one of agent, team, key, tenant.")]
    [InlineData("spend --by agent,modle", "--by 'modle' is unknown")]
    [InlineData("spend --since 0d", "--since '0d' must be from 1d to 3660d")]
    [InlineData("spend --since 24h", "Spend is summed by whole UTC days.")]
    [InlineData("spend --since 01/02/2026", "or a date such as")]
    [InlineData("spend --since 9999-01-01", "is in the future")]
    public async Task A_wrong_argument_is_named(string line, string cause)
    {
        var typed = await Typed.RunAsync(line.Split(' '));

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(cause);
    }

    [Theory]
    [InlineData("""{ "usd": 0 }""", "plan.budget.usd must be from")]
    [InlineData("""{ "usd": 1e99 }""", "plan.budget.usd")]
    [InlineData("""{ "usd": "5" }""", "plan.budget.usd must be a number")]
    [InlineData("""{ "dollars": 5 }""", "plan.budget.dollars")]
    [InlineData("""{ "usd": 5, "whenUsedUp": "stop" }""", "must be hold, fail or warn")]
    public async Task A_plan_s_budget_is_checked_with_the_plan(string budget, string cause)
    {
        var typed = await Typed.RunAsync(
            [],
            ["submit", "-"],
            $$"""{ "name": "p", "budget": {{budget}}, "steps": [{ "id": "a", "agentType": "b" }] }"""
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(cause);
    }

    [Fact]
    public void Seven_days_are_today_and_the_six_before() =>
        SpendCommand.FirstDay("7d", new DateOnly(2026, 3, 2)).ShouldBe(new DateOnly(2026, 2, 24));

    private static void UseDecimalComma()
    {
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        (culture.NumberFormat.NumberDecimalSeparator, culture.NumberFormat.NumberGroupSeparator) = (",", ".");
        CultureInfo.CurrentCulture = culture;
    }
}

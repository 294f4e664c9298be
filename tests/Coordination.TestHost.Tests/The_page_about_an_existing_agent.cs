using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.TestHost.Tests;

/// <summary>Compiles the page's diff in C#. The SDKs' tests run the other diffs.</summary>
public sealed class The_page_about_an_existing_agent
{
    [Fact]
    public void Adds_the_lines_that_stand_here()
    {
        var source = Squeezed(
            File.ReadAllText(Path.Combine(ManualBlock.Root, "tests/Coordination.TestHost.Tests/The_page_about_an_existing_agent.cs"))
        );
        var diff = ManualBlock.Of("docs/guides/existing-agent.md").Single(block => block.Text.Contains("AddDurableAgent"));

        Assert.All(diff.Lines.Where(line => line[0] == '+'), line => source.ShouldContain(Squeezed(line[1..])));

        static string Squeezed(string text) => string.Concat(text.Where(letter => !char.IsWhiteSpace(letter)));
    }

    internal static async Task ServeAsync(IChatClient model)
    {
        var builder = Host.CreateApplicationBuilder();
        builder
            .AddCoordination(defaults: "0.7")
            .AddDurableAgent(
                "airline",
                scope => Airline.Build(scope.Model(model), scope.State(new Booking())),
                tools =>
                {
                    tools.Reads = ["faq"];
                    tools.Effects = [new("change_seat", EffectClass.Idempotent), new("refund") { Scope = ["order"] }];
                }
            );
        await builder.Build().RunAsync();
    }

    private sealed class Booking
    {
        public string Seat { get; set; } = "2A";
    }

    private static class Airline
    {
        public static ChatClientAgent Build(IChatClient model, Booking booking) => new(model, $"The seat is {booking.Seat}.");
    }
}

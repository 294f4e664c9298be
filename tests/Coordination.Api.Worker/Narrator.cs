using Coordination.Contracts;
using Coordination.Workers;

namespace Coordination.Api.Worker;

public sealed record Prompted(string Prompt);

public sealed record Narrated(string Text);

/// <summary>Publishes the words of its prompt one by one, and replies with them. Some words are instructions.</summary>
/// <param name="hold">Executes the word <c>hold</c>, for the conversation with the given prompt.</param>
public sealed class Narrator(Func<string, CancellationToken, Task> hold) : IAgent<Prompted, Narrated>
{
    public static AgentContract<Prompted, Narrated> Contract { get; } = new("narrator");

    public async Task<Narrated> ExecuteAsync(Prompted input, AgentContext context, CancellationToken cancellationToken)
    {
        var said = new List<string>();
        foreach (var word in input.Prompt.Split(' '))
        {
            switch (word)
            {
                case "hold":
                    await hold(input.Prompt, cancellationToken);
                    break;
                case "sleep":
                    await context.SleepAsync(TimeSpan.FromHours(1), cancellationToken);
                    break;
                case "process":
                    Say($"{Environment.ProcessId}");
                    break;
                case "draft":
                    context.Publish(" (draft)");
                    break;
                case "aside":
                    context.Publish("a search", name: "searches");
                    break;
                case "fail":
                    throw new PermanentFailure("The ledger is closed.");
                case ['?', .. var id]:
                    Say(await context.AskPersonAsync(id, new PersonQuestion<bool>("May I?"), cancellationToken) ? "yes" : "no");
                    break;
                default:
                    Say(word);
                    break;
            }
        }

        return new(string.Join(' ', said));

        void Say(string word)
        {
            context.Publish(said.Count == 0 ? word : $" {word}");
            said.Add(word);
        }
    }
}

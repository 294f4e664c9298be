using Claims.Contracts;
using Microsoft.Extensions.AI;

namespace Claims.Assessment;

public enum Verdict
{
    Deny,
    Pay,
}

public sealed record Review(long Cents, string Reason);

public sealed record Opinion(Verdict Verdict, string Reason);

/// <summary>The instructions of the chat. They are not part of its history, so a release can change them.</summary>
public sealed record ChatPrompt(string Text);

/// <summary>What the agents ask the model. Text from customers stays in the user's message, apart from the instructions.</summary>
public static class Prompts
{
    public static ChatMessage[] Assess(IEnumerable<Facts> facts) =>
        Chat(
            "Decide how much to pay for an insurance claim. Each line describes one of its documents.",
            string.Join('\n', facts.Select(one => $"${one.Cents / 100m:0.00}, {(one.Doubtful ? "doubtful" : "credible")}"))
        );

    public static ChatMessage[] Vote(string subject, Review review) =>
        Chat($"You are an insurer's expert on {subject}. Should this claim be paid?", $"${review.Cents / 100m:0.00}. {review.Reason}");

    private static ChatMessage[] Chat(string instructions, string text) => [new(ChatRole.System, instructions), new(ChatRole.User, text)];
}

using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>How a step asks for typed answers. Prompts are journal keys, so a step keeps the form of its first model call.</summary>
internal enum TypedAnswerForm
{
    /// <summary>An iteration that offers tools has the schema in its prompt, and no response format.</summary>
    Prompt,

    /// <inheritdoc cref="AgentOptions.ResponseFormatWithTools"/>
    Format,

    /// <summary>As in releases up to 0.4: like <see cref="Format"/>, with a repair prompt that lacks the schema, and without null as an answer.</summary>
    Frozen,
}

/// <summary>Stores the form in the arguments of every model call's intent.</summary>
internal static class TypedAnswerForms
{
    private const string Member = "typedAnswers";

    public static TypedAnswerForm Of(EffectSession session)
    {
        var first = session.Resumed.FirstOrDefault(record =>
            record.Kind == JournalKind.Intent && JournalKind.IsModelCall(record.Tool) && ModelAddress.In(record.Args) is { IsLegacy: false }
        );
        return !session.Policy.HasHistory ? TypedAnswerForm.Frozen
            : first is not null ? In(first.Args!)
            : session.Settings.ResponseFormatWithTools ? TypedAnswerForm.Format
            : TypedAnswerForm.Prompt;
    }

    public static void AddTo(JsonObject arguments, TypedAnswerForm form)
    {
        if (form != TypedAnswerForm.Frozen)
        {
            arguments[Member] = form == TypedAnswerForm.Prompt ? "prompt" : "format";
        }
    }

    private static TypedAnswerForm In(byte[] arguments) =>
        JsonNode.Parse(arguments)?[Member]?.ToString() switch
        {
            "prompt" => TypedAnswerForm.Prompt,
            "format" => TypedAnswerForm.Format,
            _ => TypedAnswerForm.Frozen,
        };
}

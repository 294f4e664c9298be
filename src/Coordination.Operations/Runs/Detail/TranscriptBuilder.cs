using System.Text.Json;

namespace Coordination.Operations;

/// <summary>Turns the journal of one step into a page of a transcript that has each message once. Pure. The records may contain anything.</summary>
/// <param name="isErased">Omits the notes about missing prompts and answers, which would name a wrong cause.</param>
/// <param name="answers">The answers to the step's questions, oldest first. Each follows the attempt that asked.</param>
/// <param name="agents">The agents of the calls by their keys.</param>
/// <param name="from">The number of the page's first record.</param>
internal sealed class TranscriptBuilder(
    bool isErased,
    IEnumerable<TranscriptAnswer> answers,
    IReadOnlyDictionary<string, string>? agents,
    long from
)
{
    /// <summary>What an entry, a message or a part counts besides its text.</summary>
    private const int Overhead = 100;

    private readonly List<TranscriptEntry> entries = [];
    private readonly TranscriptWindow window = new(from);
    private readonly Queue<TranscriptAnswer> waiting = new(answers);
    private readonly JournaledPrompts prompts = new();
    private readonly ShownMessages shown = new();
    private readonly ToolCards cards = new();
    private readonly RepeatedRequests repeats = new();
    private readonly Dictionary<string, TranscriptCall> openCalls = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<TranscriptTool>> toolsByKey = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> callWithInstructions = new(StringComparer.Ordinal);
    private readonly Dictionary<(UInt128, UInt128), (string Instructions, string Options)> settings = [];
    private (string Instructions, string Options) previous = ("", "");
    private int calls;
    private long recordSize;
    private bool isOnPage;

    public IReadOnlyList<TranscriptEntry> Entries => entries;

    /// <summary>The approximate size of the page, in characters.</summary>
    public long Size { get; private set; }

    /// <inheritdoc cref="TranscriptWindow.Next"/>
    public long? Next => window.Next;

    /// <inheritdoc cref="TranscriptWindow.IsComplete"/>
    public bool IsComplete => window.IsComplete;

    /// <summary>Whether a single record of the page was too large, so that a part of it may be missing.</summary>
    public bool HasCutRecord { get; private set; }

    private bool IsRecordFull => recordSize >= TranscriptWindow.MaxSize;

    /// <summary>Builds a page from all records of a step, oldest first.</summary>
    public static TranscriptBuilder Of(
        IEnumerable<JournalRecord> records,
        bool isErased = false,
        IEnumerable<TranscriptAnswer>? answers = null,
        IReadOnlyDictionary<string, string>? agents = null,
        long from = 0
    )
    {
        var builder = new TranscriptBuilder(isErased, answers ?? [], agents, from);
        builder.Add(records);
        builder.Finish();
        return builder;
    }

    /// <summary>Reads the step's next records. It needs them all from the first one, until the page is complete.</summary>
    public void Add(IEnumerable<JournalRecord> records)
    {
        foreach (var record in records.TakeWhile(_ => !IsComplete))
        {
            (isOnPage, recordSize) = (window.Enter(record.Seq), 0);
            while (waiting.TryPeek(out var next) && (record.Compensating || next.Attempt < record.Attempt))
                AddAnswer(waiting.Dequeue());
            Add(record);
            window.Count(record.Seq, recordSize);
            Size += isOnPage ? recordSize : 0;
            HasCutRecord |= isOnPage && IsRecordFull;
        }
    }

    /// <summary>The last page gets the answers that no record follows.</summary>
    public void Finish()
    {
        (isOnPage, recordSize) = (Next is null, 0);
        foreach (var answer in waiting)
            AddAnswer(answer);
        repeats.ShowEachOnce();
    }

    private void Show(TranscriptEntry entry)
    {
        if (isOnPage)
            entries.Add(entry);
    }

    private void AddAnswer(TranscriptAnswer answer)
    {
        var call = IsRecordFull ? null : cards.CallOfApproval(answer.QuestionId);
        answer = answer with { ToolCall = call };
        repeats.Add(answer);
        recordSize += answer.Question?.Length ?? 0;
        var question = call is null ? $"The question '{answer.QuestionId}'" : $"The question whether to call {Counted(call)}";
        Show(
            new TranscriptEntry(Seq: 0, answer.Attempt, Compensating: false)
            {
                Note = Counted(answer.By is null ? $"{question} got its default answer." : $"{question} was answered by {answer.By}."),
                Answer = answer,
            }
        );
    }

    private void Add(JournalRecord record)
    {
        recordSize += Overhead + (record.Detail?.Length ?? 0);
        if (record.Kind == JournalKind.Decision || record.Key is null)
            AddDecision(record);
        else if (!JournalKind.IsModelCall(record.Tool))
            AddTool(record, record.Key);
        else if (prompts.Add(record) is { } prompt)
            openCalls[record.Key] = AddCall(record, prompt);
        else
            EndCall(
                openCalls.Remove(record.Key, out var call) ? call : AddCall(record, JournaledPrompt.Missing(PromptGap.Removed)),
                record
            );
    }

    private static TranscriptEntry EntryOf(JournalRecord record) => new(record.Seq, record.Attempt, record.Compensating);

    private static TranscriptOutcome OutcomeOf(JournalRecord record) =>
        new(
            record.Status,
            record.Code,
            record.Code is null ? null : record.Detail,
            record.InputTokens,
            record.OutputTokens,
            record.CostMicroUsd,
            record.DurationMs
        );

    /// <summary>Adds checkpoints, rejected answers and degradations. Times, ids, random numbers and notes for a conversation are left out.</summary>
    private void AddDecision(JournalRecord record)
    {
        if (record.Tool == JournalKind.StoppedCallTool)
            AddStoppedCall(record);
        else if (record.Code is not null)
            Show(EntryOf(record) with { Note = $"{record.Code}: {record.Detail}" });
        else if (
            record is { Result: not null, Tool: not (JournalKind.TurnMessageTool or JournalKind.TurnCommandTool or JournalKind.NotesTool) }
        )
            Show(EntryOf(record) with { Tool = new TranscriptTool(record.Tool ?? "checkpoint") { Result = ResultOf(record) } });
        else if (CheckpointPieces.SizeOf(record) is > 0 and var bytes)
            Show(EntryOf(record) with { Note = $"A checkpoint of {bytes:N0} bytes was saved." });
    }

    private void AddStoppedCall(JournalRecord record)
    {
        cards.TakeRefused(record)?.Outcome = OutcomeOf(record with { Status = "refused", Code = Contracts.ReasonCode.AdmissionDenied });
        Show(EntryOf(record) with { Note = record.Detail });
    }

    private TranscriptCall AddCall(JournalRecord record, JournaledPrompt prompt)
    {
        var number = ++calls;
        cards.Followed(number);
        var overlap = shown.Asked(number, prompt.Messages);
        var (instructions, options) = prompt.IsEmpty ? previous : SettingsOf(prompt);
        var call = new TranscriptCall(number)
        {
            Model = Text.Bounded(UntrustedJson.Parse(record.Args)?.At("model").AsString() ?? "model", 200),
            Agent = agents?.GetValueOrDefault(record.Key!),
            Instructions = instructions == previous.Instructions ? null : Counted(Changed(instructions, number)),
            Options = options == previous.Options ? null : Counted(options is "" ? "none" : options),
            Prompt =
            [
                .. prompt
                    .Messages.Where((_, index) => !overlap.Shared.Contains(index))
                    .TakeWhile(_ => !IsRecordFull)
                    .Select(part => part.OmittedBytes is { } bytes ? Omitted(bytes) : MessageOf(part.Json, answerOf: null))
                    .OfType<TranscriptMessage>(),
            ],
            PromptNote = isErased ? null : prompt.Explanation ?? NoteOn(overlap, number),
        };
        previous = (instructions, options);
        if (isOnPage)
            repeats.Add(call, record.Attempt, prompt);
        Show(EntryOf(record) with { Call = call });
        return call;
    }

    private (string Instructions, string Options) SettingsOf(JournaledPrompt prompt)
    {
        var key = (prompt.Parts[0].Hash, prompt.Parts[1].Hash);
        if (!settings.TryGetValue(key, out var known))
        {
            var instructions = prompt.Parts[0].OmittedBytes is null ? prompt.Options.At("instructions").AsString() : "(too large to keep)";
            settings[key] = known = (ChatContents.Cut(instructions ?? ""), ChatContents.OptionsOf(prompt));
        }
        return known;
    }

    private string Changed(string instructions, int number) =>
        instructions is "" ? "(none)"
        : callWithInstructions.TryAdd(instructions, number) ? instructions
        : $"(as in call {callWithInstructions[instructions]})";

    private static string? NoteOn(ShownMessages.Overlap overlap, int number) =>
        overlap switch
        {
            { Call: null } => null,
            { Dropped: 0 } => overlap.Call == number - 1 ? null : $"Continues call {overlap.Call}.",
            _ =>
                $"The prompt repeats {overlap.Shared.Count} of the {overlap.Shared.Count + overlap.Dropped} messages of call {overlap.Call}.",
        };

    private TranscriptMessage Omitted(long bytes) =>
        new("omitted", [new TranscriptPart("other", Counted($"A message of {bytes:N0} bytes was not kept."))]);

    private void EndCall(TranscriptCall call, JournalRecord record)
    {
        call.Outcome = OutcomeOf(record);
        call.Model = record.Model is { Length: > 0 } model ? model : call.Model;
        var answer = UntrustedJson.Parse(record.Result) ?? default;
        call.FinishReason = answer.At("finishReason").AsString() is { } reason ? Text.Bounded(reason, 100) : null;
        var messages = new List<TranscriptMessage>();
        foreach (var json in answer.At("messages").AsItems().TakeWhile(_ => !IsRecordFull))
        {
            shown.Answered(call.Number, json);
            if (MessageOf(json, call.Number) is { } message)
                messages.Add(message);
        }
        call.Answer = messages;
        if (!isErased && messages.Count == 0 && record.Status == "succeeded")
        {
            call.AnswerNote =
                record.Elsewhere is { } body ? NotLoaded(body)
                : answer.At("messages").ValueKind == JsonValueKind.Array ? "The answer is empty."
                : "The stored answer cannot be read.";
        }
    }

    private TranscriptMessage? MessageOf(JsonElement message, int? answerOf)
    {
        recordSize += Overhead;
        TranscriptPart[] parts =
        [
            .. message.At("contents").AsItems().TakeWhile(_ => !IsRecordFull).Select(one => PartOf(one, answerOf)).OfType<TranscriptPart>(),
        ];
        return parts is [] ? null : new TranscriptMessage(Text.Bounded(message.At("role").AsString() ?? "unknown", 100), parts);
    }

    private TranscriptPart? PartOf(JsonElement content, int? answerOf)
    {
        var type = content.At("$type").AsString();
        recordSize += Overhead + ChatContents.SizeOf(ChatContents.ValueOf(content));
        return type switch
        {
            ChatContents.ToolCall => new TranscriptPart("tool", null, cards.Requested(content, answerOf)),
            ChatContents.ToolResult => cards.AddResult(content) is { } card ? new TranscriptPart("tool", null, card) : null,
            _ => ChatContents.PartOf(content),
        };
    }

    private void AddTool(JournalRecord record, string key)
    {
        if (!toolsByKey.TryGetValue(key, out var tools))
        {
            toolsByKey[key] = tools = cards.Take(record);
            if (tools is [])
            {
                tools.Add(new TranscriptTool(record.Tool ?? "tool") { Arguments = Counted(UntrustedJson.Parse(record.Args)) });
                Show(EntryOf(record) with { Tool = tools[0] });
            }
        }
        foreach (var tool in tools)
        {
            // A read has no intent.
            if (record.Kind == JournalKind.Intent || record is { Kind: JournalKind.Outcome, Class: "pure" })
                tool.Tries++;
            tool.Attempt ??= record.Attempt;
            (tool.Agent, tool.FollowedBy) = (agents?.GetValueOrDefault(key), null);
            tool.Write ??= record.Class is null ? null : record.Class != "pure";
            tool.Outcome = record.Kind == JournalKind.Intent ? null : OutcomeOf(record);
            tool.Result = ResultOf(record) ?? tool.Result;
        }
    }

    private JsonElement? ResultOf(JournalRecord record) =>
        record.Elsewhere is { } body ? JsonSerializer.SerializeToElement(NotLoaded(body)) : Counted(UntrustedJson.Parse(record.Result));

    private static string NotLoaded(BodyReference body) =>
        $"The result of {body.Bytes:N0} bytes is too large to show, or no longer stored.";

    private string Counted(string text)
    {
        recordSize += Overhead + text.Length;
        return text;
    }

    private JsonElement? Counted(JsonElement? json)
    {
        var value = ChatContents.ValueOf(json);
        recordSize += ChatContents.SizeOf(value);
        return value;
    }
}

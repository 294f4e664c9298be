using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The name also says what the step waits for.</summary>
internal sealed record Rental(string Name);

/// <summary>Everything that a rental's step got from its context.</summary>
internal sealed record RentalReceipt(string Declined, string[] Refusals, string Answer, string[] Calls);

internal enum RentalVerdict
{
    Rent,
    Deny,
}

/// <summary>
/// Reserves a bicycle, pays by invoice if the card is declined, locks it for two days, waits, and refunds the deposit. Stored histories replay against the
/// code in this file, so its calls and arguments must never change.
/// </summary>
internal sealed class RentalAgent(WarehouseClient warehouse) : IAgent<Rental, RentalReceipt>, IUndoingAgent
{
    private static readonly RequiredFact Covered = new("deposit") { AtMost = { ["cents"] = "/cents" } };
    private static readonly EffectTool Deposit = new("deposit", EffectClass.Pure)
    {
        Requires = new("customer") { Equal = { ["name"] = "/name" } },
        Trusts = [("deposit", "/deposit")],
    };

    public async Task<RentalReceipt> ExecuteAsync(Rental input, AgentContext context, CancellationToken cancellationToken)
    {
        var (declined, refusals) = ("", new List<string>());
        context.Trust("customer", input);
        var found = await context.Read(Deposit, input, async _ => new Account(new(500), await warehouse.CallAsync(input.Name, "deposit")));
        List<string> calls = [found.Answer, await Act(new("reserve", EffectClass.Keyed) { Once = true }, input)];
        try
        {
            await Act(new("card", EffectClass.Keyed), input);
        }
        catch (EffectFailure failure) when (!failure.Retryable)
        {
            declined = failure.InnerException!.Message;
            calls.Add(
                await context.Effect("invoice", EffectClass.Irreversible, input, (_, _) => warehouse.CallAsync(input.Name, "invoice"))
            );
        }
        calls.AddRange(await RefundAsync(501));

        var locks = context.Kept<string[]>("locks", []);
        while (locks.Length < 2)
        {
            // Only a checkpoint keeps a replay from repeating this call. It blocks, because a step may await only its context.
            warehouse.Note(input.Name, "pass");
            locks = [.. locks, await Act(new("lock", EffectClass.Keyed) { Key = $"{locks.Length}" }, input)];
            await context.KeepAsync("locks", locks);
        }

        context.Show("stage", "waiting");
        var answer = await WaitAsync(input, context, cancellationToken);
        calls.AddRange([.. locks, .. await RefundAsync(502), .. await RefundAsync(500)]);
        return new(declined, [.. refusals], answer, [.. calls]);

        Task<string> Act(EffectTool tool, object args) =>
            context.Effect(tool, args, (key, _) => warehouse.CallAsync(input.Name, tool.Name, key));

        async Task<string[]> RefundAsync(int cents)
        {
            try
            {
                return [await Act(new("refund", EffectClass.Keyed) { Requires = Covered }, new Amount(cents))];
            }
            catch (EffectFailure failure) when (!failure.Retryable)
            {
                refusals.Add(failure.Code);
                return [];
            }
        }
    }

    public void Undo(UndoList undo)
    {
        foreach (var (effect, call) in ((string, string)[])[("reserve", "release"), ("lock", "unlock")])
            undo.Add(
                effect,
                EffectClass.Keyed,
                (made, key, _) => warehouse.CallAsync(made.Arguments<Rental>().Name, call, key, made.Result<string>())
            );
    }

    private async Task<string> WaitAsync(Rental input, AgentContext context, CancellationToken cancellationToken)
    {
        if (input.Name == RentalCases.Voted)
            return $"{(await context.VoteAsync<RentalVerdict>("review", "rentals", "Rent the bicycle?", input, cancellationToken)).Choice}";
        if (input.Name != RentalCases.Stopped)
            return await context.AskPersonAsync("station", new PersonQuestion<string>("Where is the bicycle?"), cancellationToken);

        var discount = context.Tool(
            AIFunctionFactory.Create((int cents) => warehouse.CallAsync(input.Name, "discount", text: $"{cents}"), "discount"),
            new EffectTool("discount", EffectClass.Keyed) { Requires = Covered, Once = true }
        );
        using var loop = context.ToolLoop(warehouse);
        var options = new ChatOptions { ModelId = PlanningModel.Name, Tools = [discount] };
        return (await loop.GetResponseAsync(input.Name, options, cancellationToken)).Messages[^1].Text;
    }

    internal sealed record Amount(int Cents);

    internal sealed record Account(Amount Deposit, string Answer);
}

/// <summary>The second voter denies, and the last makes a second call before it votes.</summary>
internal sealed class RentalClerk(WarehouseClient warehouse) : IVoter
{
    public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
    {
        var (name, subject) = (context.AgentType, question.ReadSubject<Rental>());
        var review = await context.Read("review", subject, _ => warehouse.CallAsync(name, "review"));
        var notify = new EffectTool("notify", EffectClass.Pure) { Timeout = TimeSpan.FromHours(1) };
        if (name == "west")
            await context.Read(notify, subject, _ => warehouse.CallAsync(name, notify.Name));
        return VoteAnswer.For(name == "south" ? nameof(RentalVerdict.Deny) : nameof(RentalVerdict.Rent), 0.9, review);
    }
}

internal sealed record Photo(string MediaType, string Url, string? Filename = null);

internal sealed record DeskLine(string Text, Photo[]? Photos = null);

/// <summary>Shows the model all photos of the chat. The second turn asks a person first.</summary>
internal sealed class DeskAgent(WarehouseClient warehouse) : IAgent<DeskLine, DeskLine>
{
    public async Task<DeskLine> ExecuteAsync(DeskLine input, AgentContext context, CancellationToken cancellationToken)
    {
        var (history, photos) = (context.Conversation.History, input.Photos ?? []);
        history.Add(new(ChatRole.User, [.. photos.Select(photo => new DataContent(photo.Url)), new TextContent(input.Text)]));
        if (context.Conversation.Turn == 2)
            await context.AskPersonAsync("station", new PersonQuestion<string>("Where is the bicycle?"), cancellationToken);
        var reply = await context.Ask(warehouse, [.. history], new ChatOptions { ModelId = PlanningModel.Name });
        history.Add(new(ChatRole.Assistant, "Noted."));
        return new(string.Join(' ', photos.Select(photo => $"{photo.Filename} {photo.MediaType}").Append(reply.Text)));
    }
}

namespace Coordination.TestHost.Tests.Laws;

/// <summary>Draws a history from a seed. Most moves are a few operations that belong together, such as an erasure and a late repeat.</summary>
internal sealed class Generator
{
    private const int Moves = 5;

    private static readonly Fate[] Waiting = [Fate.WaitsBeforePaying, Fate.WaitsAfterPaying, Fate.WaitsAfterPaying, Fate.IsInDoubt];

    /// <summary>The moves with their weights.</summary>
    private static readonly (int Weight, Func<Generator, Operation[]> Draw)[] Table =
    [
        (6, g => [new Send(g.New())]),
        (3, g => [new Send(g.New(Fate.FailsAfterPaying)), new Send(g.AskAgain())]),
        (3, g => [g.Repeat()]),
        (3, g => [g.Race()]),
        (3, g => [new Send(g.New(g.OneOf(Waiting))), .. g.Sometimes(() => new Send(g.New())), new Cancel(g.Recent())]),
        (2, g => [new Send(g.New(g.OneOf(Waiting))), g.Interrupt(new Answer(Approves: true))]),
        (4, g => [g.Interrupt(new Send(g.New(Fate.Completes)))]),
        (3, g => [new Answer(Approves: g.random.Next(3) > 0)]),
        (4, g => [g.Lose()]),
        (1, _ => [new Crash()]),
        (2, g => [new Send(g.New(g.OneOf(Waiting))), new Pass(TimeSpan.FromDays(2))]),
        (2, g => [new Pass(TimeSpan.FromDays(g.OneOf(11, 32))), g.Repeat()]),
        (2, g => [new Send(g.New()), new Pass(TimeSpan.FromDays(13)), new Send(g.requests[^1])]),
        (4, g => g.ChangePromptDuringApproval()),
        (2, g => [g.Deploy(g.build with { OptionalMembers = (g.build.OptionalMembers + g.OneOf(1, 2)) % 3 }), g.Repeat()]),
        (2, g => [g.Deploy(g.build with { Trims = !g.build.Trims }), new Send(g.New(Fate.Completes))]),
        (3, g => [new Delete(g.Recent() is { IsTurn: true } turn ? turn.Channel : Channel.Hosted), g.Repeat()]),
        (3, g => [.. g.Sometimes(() => new AnswerAll()), new Erase(), g.Repeat()]),
        (3, g => [g.Restore(), g.Repeat()]),
        (1, g => [new BackUp(), new Send(g.New()), new AnswerAll(), new Erase(), new Restore(WithFile: true), g.Repeat()]),
    ];

    private readonly Random random;
    private readonly Channel[] channels;
    private readonly List<Request> requests = [];
    private readonly List<Operation> operations = [];
    private Build build = new();

    private Generator(int seed)
    {
        random = new Random(seed);

        // Few channels make the requests of a history meet.
        channels = [OneOf(Enum.GetValues<Channel>()), OneOf(Enum.GetValues<Channel>())];
    }

    public static History Draw(int seed) =>
        new(seed, KeepConversations: TimeSpan.FromDays(seed % 2 == 0 ? 10 : 60), new Generator(seed).DrawOperations());

    private List<Operation> DrawOperations()
    {
        var moves = Table.SelectMany(move => Enumerable.Repeat(move.Draw, move.Weight)).ToArray();
        operations.Add(random.Next(5) > 0 ? new Send(New()) : Lose());
        for (var move = 0; move < Moves; move++)
            operations.AddRange(OneOf(moves)(this));

        // Ends all runs, and shows the model what each conversation has kept.
        if (operations.OfType<Lose>().Any())
            operations.Add(new Pass(TimeSpan.FromMinutes(5)));
        operations.Add(new AnswerAll());
        foreach (var last in requests.Where(request => request.IsTurn).Reverse().DistinctBy(request => request.Channel).ToList())
            operations.Add(new Send(AskAgain(last)));
        return operations;
    }

    private T OneOf<T>(params T[] values) => values[random.Next(values.Length)];

    private Operation[] Sometimes(Func<Operation> draw) => random.Next(3) > 0 ? [draw()] : [];

    private Request Recent() => requests[^(1 + Math.Min(random.Next(requests.Count), random.Next(requests.Count)))];

    private Request Add(Channel channel, int? id, int? order, Fate fate)
    {
        var number = requests.Count + 1;
        requests.Add(new Request(number, channel, id ?? number, order ?? number, fate));
        return requests[^1];
    }

    private Request New(Fate? fate = null) =>
        Add(OneOf(channels), id: null, order: null, fate ?? OneOf([Fate.Completes, Fate.Completes, .. Enum.GetValues<Fate>()]));

    /// <summary>The customer asks for the same order in a new message.</summary>
    private Request AskAgain(Request? earlier = null)
    {
        earlier ??= requests[^1];
        return Add(earlier.Channel, id: null, earlier.Order, Fate.Completes);
    }

    /// <summary>Another input under the same id.</summary>
    private Request Rival(Request earlier) => Add(earlier.Channel, earlier.Id, earlier.Order, Fate.Completes);

    private Send Repeat() => new(random.Next(4) > 0 ? Recent() : Rival(Recent()));

    private Race Race()
    {
        var request = New();
        return new(new Send(request), new Send(OneOf(true, false) ? request : Rival(request)));
    }

    private Interrupt Interrupt(Operation cause) => new(cause, OneOf(Enum.GetValues<Target>()), Crashes: random.Next(5) < 2);

    private Lose Lose()
    {
        var send = new Send(New());
        return new(send, OneOf<Operation?>(null, null, send, new Cancel(send.Request)));
    }

    private Deploy Deploy(Build next) => new(build = next);

    private Operation[] ChangePromptDuringApproval()
    {
        var before = build;
        return
        [
            .. Sometimes(() => new AnswerAll()),
            new Send(New(OneOf(Fate.WaitsBeforePaying, Fate.WaitsAfterPaying, Fate.WaitsAfterPaying))),
            Deploy(build with { Instructions = OneOf(StrictModel.Cautious, StrictModel.Cautious, $"Be brief, version {requests.Count}.") }),
            new Answer(Approves: true),
            .. Sometimes(() => Deploy(before)),
        ];
    }

    private Restore Restore()
    {
        if (!operations.OfType<BackUp>().Any() || OneOf(true, false))
            operations.Insert(random.Next(operations.Count), new BackUp());
        return new(WithFile: random.Next(3) > 0);
    }
}

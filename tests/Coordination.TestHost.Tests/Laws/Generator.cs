using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>Draws a history from a seed. Most moves are a few operations that belong together, such as an erasure and a late repeat.</summary>
internal sealed class Generator
{
    private const int Moves = 5;

    private static readonly Fate[] Waiting = [Fate.WaitsBeforePaying, Fate.WaitsAfterPaying, Fate.WaitsAfterPaying, Fate.IsInDoubt];

    /// <summary>The targets that a step calls. No cancellation ends a call of its clean-up.</summary>
    private static readonly Target[] Targets = [Target.Bank, Target.Mailer, Target.Model];

    /// <summary>The moves with their weights.</summary>
    private static readonly (int Weight, Func<Generator, Operation[]> Draw)[] Table =
    [
        (2, g => [new Send(g.New()) { InTransaction = g.OneOf(true, false), WhenBusy = g.Choice() }]),
        (4, g => [new SendAndWait(new Send(g.New()))]),
        (1, g => [new RollBack(new Send(g.New()) { WhenBusy = g.OneOf(WhenBusy.Queue, WhenBusy.Interrupt) }), g.Repeat()]),
        (3, g => [new Send(g.New(Fate.FailsAfterPaying)), new Send(g.AskAgain())]),
        (5, g => [g.Repeat()]),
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
        (6, g => g.ChangePromptDuringApproval()),
        (4, g => g.MoveThreshold()),
        (2, g => [g.Deploy(g.build with { OptionalMembers = (g.build.OptionalMembers + g.OneOf(1, 2)) % 3 }), g.Repeat()]),
        (2, g => [g.Deploy(g.build with { Trims = !g.build.Trims }), new Send(g.New(Fate.Completes))]),
        (5, g => [new Delete(g.Recent() is { IsTurn: true } turn ? turn.Channel : Channel.Hosted), g.Repeat()]),
        (3, g => [.. g.Sometimes(() => new AnswerAll()), new Erase(), g.Repeat()]),
        (3, g => [g.Restore(), g.Repeat()]),
        (2, g => [new BackUp(), new Send(g.New()), new AnswerAll(), new Erase(), new Restore(WithFile: true), g.Repeat()]),
        (
            2,
            g =>
                [
                    .. g.Sometimes(() => new Send(g.Turn())),
                    .. g.Sometimes(() => new Delete(g.chat)),
                    new AnswerAll(),
                    new Erase(g.chat),
                    g.Repeat(),
                ]
        ),
        (3, g => [g.Occupy(), .. g.Sometimes(() => new Send(g.Turn())), g.Interrupting()]),
        (2, g => [g.Occupy(), new Send(g.Turn()) { WhenBusy = WhenBusy.Refuse, InTransaction = g.OneOf(true, false) }, g.Repeat()]),
        (2, g => [new Interrupt(new Send(g.Turn(Fate.Completes)), g.OneOf(Targets), Crashes: false) { By = g.Interrupting() }]),
        (3, g => [g.RaceForTheConversation()]),
        (3, g => g.LoseAndInterrupt()),
        (2, g => g.RepeatWhatARestoreLostWhileBusy()),
        (2, g => [new Send(g.Turn()) { Tokens = Send.FewTokens }, new Send(g.Turn()), new Send(g.Turn()) { Tokens = Send.ManyTokens }]),
        (4, g => g.EndAReservation()),
    ];

    private readonly Random random;
    private readonly Channel[] channels;

    /// <summary>The channel of the moves that need a conversation.</summary>
    private readonly Channel chat;
    private readonly List<Request> requests = [];
    private readonly List<Operation> operations = [];
    private Build build = new();

    private Generator(int seed)
    {
        random = new Random(seed);

        // Few channels make the requests of a history meet.
        channels = [OneOf(Enum.GetValues<Channel>()), OneOf(Enum.GetValues<Channel>())];
        chat = channels.FirstOrDefault(channel => channel != Channel.Submission, OneOf(Channel.Handwritten, Channel.Hosted));
    }

    public static History Draw(int seed) =>
        new(
            seed,
            KeepConversations: TimeSpan.FromDays(seed % 2 == 0 ? 10 : 60),
            [.. new Generator(seed).DrawOperations(TestDefaults.OfSeed(seed)), .. JobMoves.OfHistory(seed), .. UnderLimits(seed)]
        )
        {
            KeepsAnswers = seed % 2 == 0 ? Channel.Handwritten : Channel.Hosted,
            UsesHttp = seed % 3 == 0,
        };

    private static Operation[] UnderLimits(int seed) =>
        (seed % 10) switch
        {
            2 or 7 => [Crowd.Draw(new Random(seed))],
            3 => [new OneAtATime(Saga.Draw(new Random(seed)))],
            _ => [],
        };

    private List<Operation> DrawOperations(string defaults)
    {
        var moves = Table.SelectMany(move => Enumerable.Repeat(move.Draw, move.Weight)).ToArray();
        operations.Add(random.Next(5) > 0 ? new Send(New()) : Lose());
        for (var move = 0; move < Moves; move++)
            operations.AddRange(OneOf(moves)(this));

        if (random.Next(12) == 0)
            operations.Add(new AtLimit(Occupy() with { InTransaction = true }, Interrupting()));
        if (random.Next(3) > 0)
            AddPayouts();
        if (random.Next(12) == 0)
            operations.AddRange([
                new Send(New(Fate.WaitsBeforePaying)),
                new BackUp(),
                new Answer(Approves: false),
                new Restore(WithFile: true),
            ]);

        // Ends all runs, and shows the model what each conversation has kept.
        if (operations.OfType<Lose>().Any())
            operations.Add(new Pass(TimeSpan.FromMinutes(5)));
        operations.Add(new AnswerAll());
        foreach (var last in requests.Where(request => request.IsTurn).Reverse().DistinctBy(request => request.Channel).ToList())
            operations.Add(new Send(AskAgain(last)));
        operations.Add(Saga.Draw(random));
        if (defaults == TestDefaults.Newest)
            operations.Add(Saga.DrawHazard(random));
        if (defaults == TestDefaults.Newest && OneOf(true, false))
            operations.Add(new ExpireKey(new Send(Turn(Fate.Completes)), AfterPaying: random.Next(4) > 0, Crashes: random.Next(3) == 0));
        if (random.Next(6) == 0)
            operations.Add(Overspend.Draw(random));
        return operations;
    }

    private void AddPayouts()
    {
        var payouts = new PayoutMoves(random);
        operations.InsertRange(random.Next(operations.Count), payouts.Draw());
        operations.AddRange([.. payouts.Draw(), .. PayoutMoves.Ending]);
    }

    private T OneOf<T>(params T[] values) => values[random.Next(values.Length)];

    private Operation[] Sometimes(Func<Operation> draw) => random.Next(3) > 0 ? [draw()] : [];

    private Request Recent() => requests[^(1 + Math.Min(random.Next(requests.Count), random.Next(requests.Count)))];

    private Request Add(Channel channel, int? id, int? order, Fate fate, bool reserves = false)
    {
        var number = requests.Count + 1;
        requests.Add(new Request(number, channel, id ?? number, order ?? number, fate) { Reserves = reserves });
        return requests[^1];
    }

    private Request New(Fate? fate = null, Channel? channel = null, bool reserves = false) =>
        Add(
            channel ?? OneOf(channels),
            id: null,
            order: null,
            fate ?? OneOf([Fate.Completes, Fate.Completes, .. Enum.GetValues<Fate>()]),
            reserves || random.Next(8) == 0
        );

    private Request Turn(Fate? fate = null) => New(fate, chat);

    private WhenBusy Choice() => OneOf(Enum.GetValues<WhenBusy>());

    private Send Occupy() => new(Turn(OneOf(Waiting)));

    private Send Interrupting() => new(Turn(Fate.Completes)) { WhenBusy = WhenBusy.Interrupt };

    /// <summary>The customer asks for the same order in a new message.</summary>
    private Request AskAgain(Request? earlier = null)
    {
        earlier ??= requests[^1];
        return Add(earlier.Channel, id: null, earlier.Order, Fate.Completes);
    }

    /// <summary>Another input under the same id.</summary>
    private Request Rival(Request earlier) => Add(earlier.Channel, earlier.Id, earlier.Order, Fate.Completes);

    private Send Repeat() =>
        new(random.Next(4) > 0 ? Recent() : Rival(Recent())) { WhenBusy = Choice(), InTransaction = random.Next(5) == 0 };

    private Race Race()
    {
        var send = new Send(New()) { WhenBusy = Choice() };
        return new(send, OneOf(true, false) ? send : send with { Request = Rival(send.Request) });
    }

    private Race RaceForTheConversation()
    {
        var choice = OneOf(WhenBusy.Interrupt, WhenBusy.Refuse);
        return new(Occupy() with { WhenBusy = choice }, Occupy() with { WhenBusy = OneOf(choice, choice, Choice()) });
    }

    private Interrupt Interrupt(Operation cause) => new(cause, OneOf(Targets), Crashes: random.Next(5) < 2);

    private Lose Lose()
    {
        var send = new Send(New());
        return new(send, OneOf<Operation?>(null, null, send with { WhenBusy = Choice() }, new Cancel(send.Request)));
    }

    private Operation[] LoseAndInterrupt() =>
        OneOf(true, false) ? [Occupy(), new Lose(Interrupting(), Next: null)] : [new Lose(new Send(Turn()), Interrupting())];

    private Operation[] RepeatWhatARestoreLostWhileBusy()
    {
        var lost = new Send(Turn());
        return
        [
            new BackUp(),
            lost,
            new Restore(WithFile: random.Next(4) > 0),
            Occupy(),
            lost with
            {
                WhenBusy = OneOf(WhenBusy.Interrupt, WhenBusy.Refuse),
            },
        ];
    }

    /// <summary>A run reserves, and ends without a result. The process may crash during the release, or a restore may lose it.</summary>
    private Operation[] EndAReservation()
    {
        var send = new Send(New(OneOf(Waiting), reserves: true));
        Operation end = send.Request.Channel == chat && OneOf(true, false) ? Interrupting() : new Cancel(send.Request);
        return random.Next(6) switch
        {
            0 => [new Interrupt(send, Target.Stock, Crashes: OneOf(true, false))],
            1 => [send, new Pass(TimeSpan.FromDays(2))],
            2 or 3 => [send, new Interrupt(end, Target.Returns, Crashes: true)],
            _ => [send, new BackUp(), end, new Restore(WithFile: OneOf(true, false))],
        };
    }

    private Deploy Deploy(Build next) => new(build = next);

    private Operation[] ChangePromptDuringApproval()
    {
        var before = build;
        return
        [
            .. Sometimes(() => new AnswerAll()),
            new Send(Turn(OneOf(Fate.WaitsBeforePaying, Fate.PaysMuch, Fate.WaitsAfterPaying, Fate.WaitsAfterPaying))),
            Deploy(build with { Instructions = OneOf(StrictModel.Cautious, StrictModel.Cautious, $"Be brief, version {requests.Count}.") }),
            new Answer(Approves: true),
            .. Sometimes(() => Deploy(before)),
        ];
    }

    private Operation[] MoveThreshold() =>
        [
            new Send(Turn(OneOf(Fate.PaysLittle, Fate.PaysMuch, Fate.PaysMuch))),
            Deploy(build with { Threshold = OneOf(100, 900, 900) }),
            new Answer(Approves: OneOf(true, false)),
            new Send(Turn(OneOf(Fate.PaysLittle, Fate.PaysMuch))),
        ];

    private Restore Restore()
    {
        if (!operations.OfType<BackUp>().Any() || OneOf(true, false))
            operations.Insert(random.Next(operations.Count), new BackUp());
        return new(WithFile: random.Next(3) > 0);
    }
}

namespace Coordination.TestHost.Tests.Laws;

/// <summary>How a request reaches an agent.</summary>
internal enum Channel
{
    /// <summary>A run with an idempotency key.</summary>
    Submission,

    /// <summary>A turn of a conversation with a hand-written agent.</summary>
    Handwritten,

    /// <summary>A turn of a conversation with an agent of Microsoft Agent Framework.</summary>
    Hosted,
}

/// <summary>What happens to a request that nobody disturbs. The agents pay its order, and then send a mail.</summary>
internal enum Fate
{
    Completes,
    WaitsBeforePaying,
    WaitsAfterPaying,
    FailsBeforePaying,
    FailsAfterPaying,

    /// <summary>The bank refuses the payment, and the agent handles that.</summary>
    IsDeclined,

    /// <summary>The mailer sends the mail, and its reply is lost.</summary>
    IsInDoubt,

    /// <summary>A conversational agent pays 300 cents with a tool that needs an approval above the build's threshold.</summary>
    PaysLittle,

    /// <summary>The same with 700 cents.</summary>
    PaysMuch,
}

/// <summary>One input under one message id or idempotency key. Several requests may share an id, or ask for the same order.</summary>
internal sealed record Request(int Number, Channel Channel, int Id, int Order, Fate Fate)
{
    /// <summary>Whether the agent first reserves the goods, which its clean-up releases.</summary>
    public bool Reserves { get; init; }

    public bool IsTurn => Channel != Channel.Submission;

    /// <summary>The id is also part of the input, and so the marker that an erasure must remove.</summary>
    public static string MarkerOf(string customer, int id) => $"{customer}-id{id}-";

    public Wish WishOf(string customer) => new(Number, Fate, Order, Reserves, MarkerOf(customer, Id));

    public override string ToString() => $"r{Number} ({Channel}, id {Id}, order {Order}, {Fate}{(Reserves ? ", reserves" : "")})";
}

/// <summary>What the text of a request says. Agents and the model know nothing else about it.</summary>
internal sealed record Wish(int Request, Fate Fate, int Order, bool Reserves, string Marker)
{
    public static Wish Parse(string text) =>
        text.Split(' ') is [var request, var fate, var order, var reserves, var marker]
            ? new(int.Parse(request[1..]), Enum.Parse<Fate>(fate), int.Parse(order), bool.Parse(reserves), marker)
            : throw new FormatException($"'{text}' is no request.");

    /// <summary>The amount, if the payment has a threshold.</summary>
    public int? Cents =>
        Fate switch
        {
            Fate.PaysLittle => 300,
            Fate.PaysMuch => 700,
            _ => null,
        };

    /// <summary>The reply of an agent that has dealt with it.</summary>
    public string Reply => $"Done with r{Request} of {Marker}.";

    public override string ToString() => $"r{Request} {Fate} {Order} {Reserves} {Marker}";
}

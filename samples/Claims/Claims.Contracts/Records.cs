namespace Claims.Contracts;

// Within a version, a record may only gain optional members. Any other change needs a new version of its agent.

public sealed record Claim(string Id, string Customer, IReadOnlyList<Document> Documents);

/// <summary>The end of a claim, whose outcome is <c>paid</c> or <c>denied</c>.</summary>
public sealed record ClaimResult(string ClaimId, string Outcome, long Cents);

public sealed record Document(string Text);

public sealed record Facts(long Cents, bool Doubtful);

public sealed record Payout(string ClaimId, string Customer, long Cents);

public sealed record Receipt(string Id);

public sealed record Booking(string ClaimId, long Cents, string ReceiptId);

public sealed record Booked(Guid EntryId);

/// <summary>What the customer or the assistant says in the chat.</summary>
public sealed record Line(string Text);

/// <summary>The event that a claim was paid or denied.</summary>
public sealed record ClaimFinished(string ClaimId, string Outcome);

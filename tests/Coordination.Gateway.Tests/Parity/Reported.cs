namespace Parity;

/// <summary>The event of a script. The SDKs name it <c>Parity:Reported</c>.</summary>
public sealed record Reported(string Text);

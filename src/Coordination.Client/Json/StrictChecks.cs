namespace Coordination.Client;

/// <summary>Registered by <c>AddStrictChecks</c>. Without it, a doubtful case that a correct program can also cause gives only a warning.</summary>
internal sealed class StrictChecks;

namespace Coordination.Client;

/// <summary>The result type of an effect without a result.</summary>
internal readonly record struct NoResult;

namespace Coordination.EndToEnd.Tests.Batches;

/// <summary>Another test of the process would add to the counts, and its listener to MassTransit's spans would turn batches off.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class NoOtherTest;

namespace Coordination.Workers;

/// <summary>Stands for an exception of an agent in another language.</summary>
internal interface IForeignException
{
    /// <summary>The name of its class in that language.</summary>
    string Type { get; }
}

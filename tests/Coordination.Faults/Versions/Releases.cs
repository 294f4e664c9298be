namespace Coordination.Faults.Versions;

/// <summary>The releases whose processes must work beside today's. A later release is one more entry.</summary>
public static class Releases
{
    /// <summary>The full commit id of each version.</summary>
    public static IReadOnlyDictionary<string, string> Commits { get; } =
        new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["0.1.0"] = "17a4cd51f1bb35c8117c132c411b48a60fb4a16c",
            ["0.2.0"] = "9a96c4de66cc39551bbb6611f90ef47d0a5b9872",
            ["0.3.205"] = "ed37d79e55c478a957e40ba3b649a08e6363ee40",
            ["0.4.195"] = "2a51feb6a60c87e96a874f09ce43ee0fcd37e60f",
            ["0.5.244"] = "7c5bdb414f94e6b26d1d61768c441c6709c2dd5d",
            ["0.6.117"] = "3e538e0519899f22014a5977569ec5f1c53e8eb4",
        };
}

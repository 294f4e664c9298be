namespace Coordination.Contracts.Gate;

/// <summary>The committed AsyncAPI document, which must equal the one generated from the code.</summary>
public sealed class AsyncApiFile(string path, IReadOnlyList<PublishedSample> samples)
{
    private readonly string current = PublishedContracts.Text(AsyncApiDocument.Create(samples));

    public IReadOnlyList<string> Check() =>
        File.Exists(path) && File.ReadAllText(path).ReplaceLineEndings("\n") == current
            ? []
            : [$"{Path.GetFileName(path)}: does not match the contracts and their XML comments. Write it with: {ContractGate.HowToAccept}"];

    public void Write() => File.WriteAllText(path, current);
}

using System.Globalization;
using Claims.Contracts;
using Coordination.Workers;

namespace Coordination.Host.Tests.Samples;

/// <summary>The contract of the sample's Python agent, served by .NET. It reads a document that ends with its amount.</summary>
internal sealed class FirstReader : IAgent<Document, Facts>
{
    public static Facts Read(string text) =>
        new((long)(decimal.Parse(text.Split('$')[1], CultureInfo.InvariantCulture) * 100), Doubtful: false);

    public Task<Facts> ExecuteAsync(Document document, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult(Read(document.Text));
}

using System.Collections.Concurrent;
using System.Text;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>A command's output, which a test can read while the command runs.</summary>
internal sealed class LiveOutput : TextWriter
{
    private readonly ConcurrentQueue<char> written = new();

    public override Encoding Encoding => Encoding.Unicode;

    public override void Write(char value) => written.Enqueue(value);

    public override string ToString() => new(written.ToArray());
}

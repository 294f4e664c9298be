using Coordination.Workers;

namespace Coordination.Faults.Node.Locks;

// What the releases without locks cannot compile.
internal sealed partial class Teller
{
    static partial void UseLocks(Deposit input, AgentContext context, ref long? token)
    {
        token = context.FencingToken;
        foreach (var record in input.Names.Where(_ => input.HasRecords).Select(context.Record<long>))
        {
            record.Set(record.Value + 1);
        }
    }
}

using Coordination.Persistence;
using Coordination.Sagas.Erasure;

namespace Coordination.Operations;

internal sealed class EraseRecordAction(IUnitOfWorkFactory units) : OperatorAction
{
    public override string Kind => AuditKind.RecordErase;

    public override async Task<OperationRequest> ConcealAsync(OperationRequest request, CancellationToken cancellationToken)
    {
        var name = request.Targets![0].Record!;
        return (await SubjectKey.ReadAsync(units, cancellationToken)).Conceal(request, [name, .. name.Split('/').Skip(1)]);
    }

    public override async Task<TargetPreview> PreviewAsync(
        OperationTarget target,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var record = new RecordName(target.Tenant!, request.Original!.Targets![0].Record!);
        return new TargetPreview(
            CommandLines.Name(target),
            null,
            "Erases the value of every version. The name and the version numbers remain."
        )
        {
            Refusal = await RecordEraser.RefusalAsync(units, record, cancellationToken),
            Known = (record, await SubjectKey.ReadAsync(units, cancellationToken)),
        };
    }

    public override async ValueTask<string> DoAsync(
        IUnitOfWork work,
        TargetPreview look,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var (record, key) = ((RecordName, SubjectKey))look.Known!;
        await RecordEraser.EraseAsync(work, [record], key, look.OperationId, cancellationToken);
        return "Erased the value of every version.";
    }

    public override Task FinishAsync(CancellationToken cancellationToken) => new Eraser(units).PurgeAsync(cancellationToken);
}

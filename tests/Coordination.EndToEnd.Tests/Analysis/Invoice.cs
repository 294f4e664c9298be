namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>A class of another assembly than the analyzed one, so that the analyzer cannot read its methods.</summary>
public sealed class Invoice
{
    public bool IsPaid { get; private set; }

    public void MarkPaid() => IsPaid = true;
}

namespace Coordination.Store;

/// <summary>A file exceeds its entry in <see cref="FileLimits"/>.</summary>
internal sealed class FileTooLargeException(string name, int megabytes) : IOException($"{name} is larger than the limit of {megabytes} MB.")
{
    public int Megabytes => megabytes;
}

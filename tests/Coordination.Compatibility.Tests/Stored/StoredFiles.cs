using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The data of a release, made once by tests/Coordination.Stored.Maker and never again.</summary>
internal sealed class StoredFiles(string release)
{
    private static readonly string Data = Path.Combine(Here(), "Data");

    public static IEnumerable<string> Releases => new DirectoryInfo(Data).GetDirectories().Select(folder => folder.Name);

    public static IEnumerable<string> ReleasesWithChecksums =>
        Directory.GetFiles(Data, "*.sha256").Select(file => Path.GetFileNameWithoutExtension(file));

    /// <summary>The hashes that <c>sha256sum</c> printed when the data was made.</summary>
    public IReadOnlyDictionary<string, string> Checksums =>
        File.ReadLines(Folder + ".sha256").ToDictionary(line => line[66..], line => line[..64], StringComparer.Ordinal);

    private string Folder => Path.Combine(Data, release);

    public IReadOnlyDictionary<string, string> Hashes =>
        Directory
            .EnumerateFiles(Folder)
            .ToDictionary(
                file => Path.GetFileName(file),
                file => Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file))),
                StringComparer.Ordinal
            );

    public bool Has(string name) => File.Exists(Path.Combine(Folder, name));

    public StoredWork Work(string name) => StoredWork.Read(Path.Combine(Folder, name));

    public byte[] Unpack(string name)
    {
        using var packed = new GZipStream(File.OpenRead(Path.Combine(Folder, name)), CompressionMode.Decompress);
        using var content = new MemoryStream();
        packed.CopyTo(content);
        return content.ToArray();
    }

    private static string Here([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;
}

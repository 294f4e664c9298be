using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.Persistence;

/// <summary>
/// Whether a broker's certificate is taken: issued by somebody this machine trusts, for one of the nodes that the address names. MassTransit by itself takes any
/// issuer, and one name for all nodes.
/// </summary>
internal static class BrokerCertificate
{
    /// <summary>This process' own certificate, with its key.</summary>
    /// <exception cref="FormatException">The file holds none, or cannot be read.</exception>
    public static X509Certificate2 OfProcess(string file)
    {
        try
        {
            using var read = X509Certificate2.CreateFromPemFile(file);
            // Windows takes no key that is in memory alone.
            return X509CertificateLoader.LoadPkcs12(read.Export(X509ContentType.Pkcs12), password: null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new FormatException(
                $"{file} could not be loaded as a certificate for the broker: {error.Message} It must contain a certificate and its key (PEM).",
                error
            );
        }
    }

    /// <param name="certificate">What the node showed.</param>
    /// <param name="errors">What is wrong with it, for the name of the first node.</param>
    /// <param name="nodes">As <see cref="BrokerAddress.Nodes"/>.</param>
    public static bool IsTrusted(X509Certificate? certificate, SslPolicyErrors errors, IEnumerable<string> nodes) =>
        errors == SslPolicyErrors.None
        || (
            errors == SslPolicyErrors.RemoteCertificateNameMismatch
            && certificate is X509Certificate2 shown
            && nodes.Any(node => shown.MatchesHostname(node[..node.LastIndexOf(':')].Trim('[', ']')))
        );
}

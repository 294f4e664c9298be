using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.Persistence;

/// <summary>
/// Validates a broker's certificate: this machine must trust its issuer, and it must match one of the nodes in the address. By default,
/// MassTransit accepts any issuer and uses one name for all nodes.
/// </summary>
internal static class BrokerCertificate
{
    /// <summary>Loads this process's client certificate with its key.</summary>
    /// <exception cref="FormatException">The file holds none, or cannot be read.</exception>
    public static X509Certificate2 OfProcess(string file)
    {
        try
        {
            var pem = TextFile.Read(file, FileLimits.Secret);
            using var read = X509Certificate2.CreateFromPem(pem, pem);
            // Windows cannot use a key that exists only in memory.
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

    /// <param name="certificate">The certificate that the node presented.</param>
    /// <param name="errors">The validation errors for the name of the first node.</param>
    /// <param name="nodes">As <see cref="BrokerAddress.Nodes"/>.</param>
    public static bool IsTrusted(X509Certificate? certificate, SslPolicyErrors errors, IEnumerable<string> nodes) =>
        errors == SslPolicyErrors.None
        || (
            errors == SslPolicyErrors.RemoteCertificateNameMismatch
            && certificate is X509Certificate2 shown
            && nodes.Any(node => shown.MatchesHostname(BrokerAddress.Split(node).Host))
        );
}

using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Coordination.Testing;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using Microsoft.Extensions.Logging.Abstractions;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Host.Tests;

/// <summary>A broker with the plugin <c>rabbitmq_auth_mechanism_ssl</c>: it takes a user's name from a certificate, and asks for no password.</summary>
public sealed class CertifyingBroker : IAsyncLifetime
{
    private const string Configuration = """
        listeners.ssl.default = 5671
        ssl_options.cacertfile = /etc/rabbitmq/issuer.pem
        ssl_options.certfile = /etc/rabbitmq/server.pem
        ssl_options.keyfile = /etc/rabbitmq/server.pem
        ssl_options.verify = verify_peer
        ssl_options.fail_if_no_peer_cert = false
        auth_mechanisms.1 = EXTERNAL
        auth_mechanisms.2 = PLAIN
        ssl_cert_login_from = common_name

        """;
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-certificates-");
    private readonly int port = FreePort.Next();
    private readonly int management = FreePort.Next();
    private readonly X509Certificate2 issuer = Issuer();
    private IContainer broker = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public int Port => port;

    public string IssuerPem => issuer.ExportCertificatePem();

    public string Management => $"http://root:secret@127.0.0.1:{management}";

    public async ValueTask InitializeAsync()
    {
        broker = new ContainerBuilder("rabbitmq:4-management")
            .WithLogger(NullLogger.Instance)
            .WithPortBinding(port, 5671)
            .WithPortBinding(management, 15672)
            .WithEnvironment("RABBITMQ_DEFAULT_USER", "root")
            .WithEnvironment("RABBITMQ_DEFAULT_PASS", "secret")
            .WithResourceMapping(Encoding.UTF8.GetBytes(Configuration), FilePath.Of("/etc/rabbitmq/conf.d/30-certificates.conf"))
            .WithResourceMapping(
                "[rabbitmq_management,rabbitmq_prometheus,rabbitmq_auth_mechanism_ssl]."u8.ToArray(),
                FilePath.Of("/etc/rabbitmq/enabled_plugins")
            )
            .WithResourceMapping(Encoding.UTF8.GetBytes(issuer.ExportCertificatePem()), FilePath.Of("/etc/rabbitmq/issuer.pem"))
            .WithResourceMapping(Encoding.UTF8.GetBytes(Pem("localhost")), FilePath.Of("/etc/rabbitmq/server.pem"))
            .Build();
        await broker.StartAsync(Cancel);
        await Eventually.Until(() => IsLetInAsync("root", "secret"), TimeSpan.FromSeconds(60), "the broker to start", Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        await broker.DisposeAsync();
        issuer.Dispose();
        folder.Delete(recursive: true);
    }

    public async Task TypeAsync(string line) => (await broker.ExecAsync(["sh", "-c", line], Cancel)).ExitCode.ShouldBe(0, line);

    /// <param name="user">Its name.</param>
    /// <param name="password">Null: it shows a certificate.</param>
    public async Task<bool> IsLetInAsync(string user, string? password)
    {
        var pem = Pem(user);
        using var own = X509Certificate2.CreateFromPem(pem, pem);
        var factory = new ConnectionFactory
        {
            UserName = user,
            Password = password ?? "",
            AutomaticRecoveryEnabled = false,
            AuthMechanisms = [password is null ? new ExternalMechanismFactory() : new PlainMechanismFactory()],
        };
        var tls = new SslOption("localhost", enabled: true)
        {
            Certs = password is null ? [own] : null,
            CertificateValidationCallback = (_, shown, _, _) => shown?.Issuer == issuer.Subject,
        };
        try
        {
            await using var connection = await factory.CreateConnectionAsync([new AmqpTcpEndpoint("localhost", port, tls)], "test", Cancel);
            return connection.IsOpen;
        }
        catch (BrokerUnreachableException)
        {
            return false;
        }
    }

    public string Write(string name, string text)
    {
        var file = Path.Combine(folder.FullName, name);
        File.WriteAllText(file, text);
        return file;
    }

    private static X509Certificate2 Issuer()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=issuer", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return request.CreateSelfSigned(Yesterday, Yesterday.AddDays(3));
    }

    /// <summary>A certificate for this name, and its key.</summary>
    public string Pem(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var made = request.Create(issuer, Yesterday, Yesterday.AddDays(2), Guid.NewGuid().ToByteArray());
        return $"{made.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    private static DateTimeOffset Yesterday => TimeProvider.System.GetUtcNow().AddDays(-1);
}

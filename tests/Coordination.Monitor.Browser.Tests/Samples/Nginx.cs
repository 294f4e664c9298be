using Coordination.Gateway.Tests;
using Coordination.Testing;

namespace Coordination.Monitor.Browser.Tests.Samples;

/// <summary>nginx with its default settings, which speak HTTP/1.0 to an upstream and so hide a cut stream.</summary>
internal sealed class Nginx : IDisposable
{
    private static readonly string[] TemporaryFolders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];

    private readonly Child process;

    public Nginx(string folder, int page, int api)
    {
        var file = Path.Combine(folder, "nginx.conf");
        File.WriteAllText(
            file,
            $$"""
            daemon off;
            master_process off;
            pid {{folder}}/nginx.pid;
            events {}
            http {
              access_log off;
              {{string.Concat(TemporaryFolders.Select(name => $"{name}_temp_path {folder}/{name};"))}}
              server {
                listen 127.0.0.1:{{Port}};
                location /api/ { proxy_pass http://127.0.0.1:{{api}}; }
                location / { proxy_pass http://127.0.0.1:{{page}}; }
              }
            }
            """
        );
        process = new Child([File.Exists("/usr/sbin/nginx") ? "/usr/sbin/nginx" : "nginx", "-e", "stderr", "-c", file]);
    }

    public int Port { get; } = FreePort.Next();

    public void Dispose() => process.Dispose();
}

using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Packages.Tests.Kubernetes;

/// <summary>A namespace of its own in the cluster that <c>KUBECONFIG</c> names. It enforces the restricted Pod Security Standard.</summary>
internal sealed class Cluster
{
    /// <summary>Names the command that copies images from the Docker engine into the cluster, such as <c>kind load docker-image</c>.</summary>
    private const string LoadVariable = "COORDINATION_KUBERNETES_LOAD";

    private readonly string load = Required(LoadVariable);

    public Cluster() => Required("KUBECONFIG");

    public string Namespace { get; } = $"coordination-test-{Environment.ProcessId}";

    public Task LoadAsync(params string[] images) => Chart.RunAsync("sh", ["-c", $"{load} \"$@\"", "load", .. images]);

    public async Task CreateAsync()
    {
        await KubectlAsync("create", "namespace", Namespace);
        await KubectlAsync("label", "namespace", Namespace, "pod-security.kubernetes.io/enforce=restricted");
    }

    public Task<string> KubectlAsync(params string[] arguments) => Chart.RunAsync("kubectl", ["--namespace", Namespace, .. arguments]);

    public Task<string> HelmAsync(params string[] arguments) => Chart.RunAsync("helm", [.. arguments, "--namespace", Namespace]);

    public Task DeployAsync(string release, JsonNode values, string timeout = "8m") =>
        Chart.HelmAsync(values, "upgrade", "--install", "--namespace", Namespace, "--wait", "--timeout", timeout, release);

    /// <summary>Asks a port of the Service <c>outside</c> through the API server, which reaches it in any cluster.</summary>
    public async Task<JsonElement> GetAsync(int port, string path) =>
        JsonSerializer.Deserialize<JsonElement>(
            await KubectlAsync("get", "--raw", $"/api/v1/namespaces/{Namespace}/services/outside:{port}/proxy/{path}")
        );

    /// <summary>The pods of a component of the release <c>shop</c>, including those that are stopping.</summary>
    public async Task<IReadOnlyList<Pod>> PodsAsync(string component)
    {
        var selector = $"app.kubernetes.io/instance=shop,app.kubernetes.io/component={component}";
        var pods = JsonNode.Parse(await KubectlAsync("get", "pods", "--selector", selector, "--output", "json"))!["items"]!.AsArray();
        return
        [
            .. pods.Select(pod => new Pod(
                (string)pod!["metadata"]!["name"]!,
                pod["metadata"]!["deletionTimestamp"] is null
                    && pod["status"]!["conditions"]?.AsArray().Any(one => $"{one!["type"]}={one["status"]}" == "Ready=True") is true
            )),
        ];
    }

    private static string Required(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value
            ? value
            : throw new InvalidOperationException($"The suite \"kubernetes\" needs {variable}. CONTRIBUTING.md explains it.");
}

internal sealed record Pod(string Name, bool IsReady);

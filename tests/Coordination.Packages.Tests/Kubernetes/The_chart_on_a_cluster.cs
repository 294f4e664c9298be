using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Testing;

namespace Coordination.Packages.Tests.Kubernetes;

/// <summary>
/// A shop submits two orders a second to a C# and a Python agent, while an operator changes everything around them. The payments are irreversible effects,
/// so an interrupted one would be in doubt, and its run would never complete. KEDA does not run: the test scales by the query of the ScaledObject.
/// </summary>
[Trait("needs", "containers"), Trait("long", "kubernetes")]
public sealed class The_chart_on_a_cluster(Feed feed, ITestOutputHelper output)
{
    private const string Pay = "agent-pay-v1";
    private const string Refund = "agent-refund-v1";
    private const string NewRefund = "agent-refund-2";
    private const int Shop = 8000;
    private const int Prometheus = 9090;
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    private Cluster cluster = null!;
    private Images images = null!;
    private JsonNode values = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [AskedForFact("COORDINATION_KUBERNETES")]
    public async Task Pays_each_order_once_through_upgrades_failures_and_scaling()
    {
        cluster = new Cluster();
        images = await Images.BuildAsync(feed);
        await cluster.LoadAsync([.. images.Built, Images.Postgres, Images.RabbitMq]);
        await cluster.CreateAsync();
        output.WriteLine($"A failure leaves the namespace {cluster.Namespace} for inspection.");

        Func<Task>[] stages =
        [
            InstallTrialAsync,
            InstallOnItsServersAsync,
            UpgradeAsync,
            DeletePodsAsync,
            RollOutBrokenReleaseAsync,
            RestartBrokerAsync,
            AddDefinitionAsync,
            ScaleByBacklogAsync,
            KillPodsAsync,
        ];
        foreach (var stage in stages)
        {
            output.WriteLine($"{TimeProvider.System.GetUtcNow():T} {stage.Method.Name}");
            await stage();
            (await ShopAsync()).GetProperty("refused").GetRawText().ShouldBe("[]", stage.Method.Name);
        }

        var orders = (await ShopAsync()).GetProperty("orders").GetInt32();
        (await PaymentsAsync()).Select(payment => payment.Order).Order().ShouldBe(Enumerable.Range(0, orders));
        output.WriteLine(SuiteFigure.Line(orders, "orders"));
        await cluster.KubectlAsync("delete", "namespace", cluster.Namespace);
        await Chart.RunAsync("docker", ["image", "remove", .. images.Built]);
    }

    /// <summary>The trial works by itself. Without its host, it then stands in for the existing servers and Secrets of a second release.</summary>
    private async Task InstallTrialAsync()
    {
        await InstallOutsideAsync();
        var trial = JsonNode.Parse(
            $$"""{ "image": "{{images.Command}}", "trial": { "enabled": true }, "host": { "replicas": 1 }, "teams": { "payments": {}, "refunds": {} } }"""
        )!;
        trial["trial"]!["postgresUid"] = JsonNode.Parse(
            await Chart.RunAsync("docker", "run", "--rm", Images.Postgres, "id", "-u", "postgres")
        );
        await cluster.DeployAsync("trial", trial);
        await cluster.HelmAsync("test", "trial");
        trial["host"]!["replicas"] = 0;
        await cluster.DeployAsync("trial", trial);
        await cluster.KubectlAsync("wait", "job/trial-setup-2", "--for=condition=complete", "--timeout=3m");
    }

    private async Task InstallOutsideAsync()
    {
        using var files = new Outside(feed);
        var token = $"coord_{Guid.NewGuid():N}";
        var hash = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(token)));
        var tokens = $$"""{ "tokens": [{ "name": "shop", "sha256": "{{hash}}", "roles": ["operator"] }] }""";
        await cluster.KubectlAsync(
            "create",
            "secret",
            "generic",
            "tokens",
            $"--from-literal=token={token}",
            $"--from-literal=tokens.json={tokens}"
        );
        await cluster.KubectlAsync("create", "configmap", "rules", $"--from-file={Chart.Folder}/prometheus/alerts.yml");
        var manifests = await File.ReadAllTextAsync($"{Images.Programs}/outside.yaml", Cancel);
        await cluster.KubectlAsync(
            "apply",
            "-f",
            files.Write("outside.yaml", manifests.Replace("IMAGE", images.Python, StringComparison.Ordinal))
        );
    }

    private async Task InstallOnItsServersAsync()
    {
        values = JsonNode.Parse(
            $$"""
            {
              "image": "{{images.Command}}",
              "database": { "host": "trial-postgres" },
              "broker": { "hosts": ["trial-rabbitmq"], "management": "http://trial-rabbitmq:15672" },
              "setup": { "secret": "trial-setup" },
              "host": { "secret": "trial-host" },
              "api": {
                "tokensSecret": "tokens",
                "tools": [{ "name": "pay", "description": "Pays.", "agentType": "pay" }, { "name": "refund", "description": "Refunds.", "agentType": "refund" }]
              },
              "teams": { "payments": { "secret": "trial-team-payments" }, "refunds": { "secret": "trial-team-refunds" } },
              "workers": [
                { "type": "pay", "team": "payments", "language": "csharp", "image": "{{images.CSharp}}" },
                { "type": "refund", "team": "refunds", "language": "python", "image": "{{images.Python}}" }
              ],
              "metrics": { "enabled": true, "prometheusUrl": "http://outside:9090" }
            }
            """
        )!;
        await cluster.DeployAsync("shop", values);
        await ShopAsync("load?agents=pay+refund");
        await PaymentsContinueAsync();

        await UntilAsync(async () => await QueryAsync("sum(up)") is 6, "Prometheus to scrape two hosts and four workers");
        await UntilAsync(
            async () => await QueryAsync("count(sum by (agent_type) (coordination_worker_steps_total))") is 2,
            "the workers' metrics"
        );
        var rules = (await cluster.GetAsync(Prometheus, "api/v1/rules")).GetProperty("data").GetProperty("groups")[0].GetProperty("rules");
        rules.EnumerateArray().Select(rule => rule.GetProperty("health").GetString()).Distinct().ShouldBe(["ok"]);
        await UntilAsync(async () => await QueryAsync("ALERTS{alertname=\"CoordinationHasNoHost\"}") is null, "the alert to resolve");
    }

    private async Task UpgradeAsync()
    {
        string[] components = ["host", Pay, Refund];
        var before = (await Task.WhenAll(components.Select(cluster.PodsAsync))).SelectMany(pods => pods).Select(pod => pod.Name).ToList();
        values["pod"] = JsonNode.Parse("""{ "annotations": { "release": "2" } }""");

        await cluster.DeployAsync("shop", values);

        foreach (var component in components)
        {
            (await SettledAsync(component, replicas: 2)).Select(pod => pod.Name).Intersect(before).ShouldBeEmpty();
        }
    }

    private async Task DeletePodsAsync()
    {
        string[] pods =
        [
            (await cluster.PodsAsync("host"))[0].Name,
            .. (await cluster.PodsAsync(Pay)).Concat(await cluster.PodsAsync(Refund)).Select(pod => pod.Name),
        ];

        // They stop by themselves, long before Kubernetes would kill them.
        await cluster.KubectlAsync(["delete", "pod", "--timeout=60s", .. pods]);

        await Task.WhenAll(SettledAsync("host", 2), SettledAsync(Pay, 2), SettledAsync(Refund, 2));
        await PaymentsContinueAsync();
    }

    /// <summary>The C# worker cannot reach the broker, and the Python image has another definition than the values say.</summary>
    private async Task RollOutBrokenReleaseAsync()
    {
        var (paying, refunding) = (await cluster.PodsAsync(Pay), await cluster.PodsAsync(Refund));
        var renamed = values.DeepClone();
        renamed["workers"]![1]!["definition"] = "refund.9";
        (await Should.ThrowAsync<InvalidOperationException>(cluster.DeployAsync("shop", renamed))).Message.ShouldContain(
            "would be deleted"
        );
        var broken = values.DeepClone();
        broken["workers"]![0]!["settings"] = JsonNode.Parse("""{ "Broker": "amqp://team-payments@trial-rabbitmq:15672/coordination" }""");
        broken["workers"]![1]!["env"] = JsonNode.Parse("""[{ "name": "DEFINITION", "value": "refund.9" }]""");

        await Should.ThrowAsync<InvalidOperationException>(cluster.DeployAsync("shop", broken, timeout: "45s"));

        (await cluster.PodsAsync(Pay)).Count.ShouldBe(3);
        (await cluster.PodsAsync(Pay)).Where(pod => pod.IsReady).ShouldBe(paying);
        (await cluster.PodsAsync(Refund)).Where(pod => pod.IsReady).ShouldBe(refunding);
        var refused = (await cluster.PodsAsync(Refund)).Single(pod => !pod.IsReady).Name;
        (await cluster.KubectlAsync("describe", "pod", refused)).ShouldContain("definition: refund.9");
        await PaymentsContinueAsync();
        await cluster.HelmAsync("rollback", "shop", "2", "--wait");
        (await SettledAsync(Pay, 2)).ShouldBe(paying);
    }

    private async Task RestartBrokerAsync()
    {
        await cluster.KubectlAsync("exec", "trial-rabbitmq-0", "--", "sh", "-c", "kill -TERM 1");
        await cluster.KubectlAsync(
            "wait",
            "pod/trial-rabbitmq-0",
            "--for=jsonpath={.status.containerStatuses[0].restartCount}=1",
            "--timeout=2m"
        );
        await PaymentsContinueAsync();
    }

    private async Task AddDefinitionAsync()
    {
        var added = values["workers"]![1]!.DeepClone();
        (added["definition"], added["replicas"]) = ("refund.2", 1);
        added["env"] = JsonNode.Parse("""[{ "name": "DEFINITION", "value": "refund.2" }]""");
        values["workers"]!.AsArray().Add(added);
        (values["workers"]![1]!["successor"], values["workers"]![1]!["replicas"]) = ("refund.2", 1);
        await cluster.DeployAsync("shop", values);
        await SettledAsync(Refund, 1);
        var firstNewOrder = (await ShopAsync()).GetProperty("orders").GetInt32();

        // The old definition runs out of work, although orders keep coming.
        await ScaleAsync(Refund, until: replicas => replicas == 0);
        await SettledAsync(Refund, 0);

        await PaymentsContinueAsync();
        (await PaymentsAsync()).Where(payment => payment.Order >= firstNewOrder).ShouldAllBe(payment => payment.By != "refund.v1");
    }

    private async Task ScaleByBacklogAsync()
    {
        await ShopAsync("load?agents=pay");
        await ScaleAsync(NewRefund, until: replicas => replicas == 0);
        await SettledAsync(NewRefund, 0);

        await ShopAsync("burst?agent=refund&orders=24");
        await ScaleAsync(NewRefund, until: replicas => replicas == 3);
        await ShopAsync("load?agents=");
        await UntilAsync(
            async () =>
            {
                await ScaleAsync(Refund, until: _ => true);
                return await ScaleAsync(NewRefund, until: _ => true) == 0 && await UnfinishedAsync() == "[]";
            },
            "all runs to complete, and their workers to go"
        );
    }

    /// <summary>A forced deletion interrupts payments, so these orders have keys.</summary>
    private async Task KillPodsAsync()
    {
        await cluster.KubectlAsync("scale", $"deployment/shop-{NewRefund}", "--replicas=1");
        await ShopAsync("load?agents=pay+refund&keyed=yes");
        await PaymentsContinueAsync();
        var pods = (await cluster.PodsAsync(Pay)).Concat(await cluster.PodsAsync(NewRefund)).Select(pod => pod.Name);

        await cluster.KubectlAsync(["delete", "pod", "--force", "--grace-period=0", .. pods]);

        await PaymentsContinueAsync();
        await ShopAsync("load?agents=");
        await UntilAsync(async () => await UnfinishedAsync() == "[]", "all runs to complete");
    }

    /// <summary>Does what KEDA would, without its cooldown. Returns the last number of replicas.</summary>
    private async Task<int> ScaleAsync(string component, Func<int, bool> until)
    {
        var manifests = await Chart.RenderAsync(values, cluster.Namespace, "--set", "workerDefaults.autoscaling.enabled=true");
        var (query, replicas) = (Chart.QueryOf(manifests[$"ScaledObject/shop-{component}"]), 0);
        await UntilAsync(
            async () =>
            {
                if (await QueryAsync(query) is not { } steps)
                    return false;
                replicas = Math.Min(3, (int)Math.Ceiling(steps / 8));
                await cluster.KubectlAsync("scale", $"deployment/shop-{component}", $"--replicas={replicas}");
                return until(replicas);
            },
            $"the replicas of {component}"
        );
        return replicas;
    }

    private async Task<double?> QueryAsync(string query)
    {
        var answer = await cluster.GetAsync(Prometheus, $"api/v1/query?query={Uri.EscapeDataString(query)}");
        var samples = answer.GetProperty("data").GetProperty("result");
        return samples.GetArrayLength() == 0
            ? null
            : double.Parse(samples.EnumerateArray().Single().GetProperty("value")[1].GetString()!, CultureInfo.InvariantCulture);
    }

    private async Task<IReadOnlyList<Pod>> SettledAsync(string component, int replicas)
    {
        IReadOnlyList<Pod> pods = [];
        await UntilAsync(
            async () => (pods = await cluster.PodsAsync(component)).Count == replicas && pods.All(pod => pod.IsReady),
            $"{replicas} pods of {component}"
        );
        return pods;
    }

    /// <summary>Waits until both agent types have paid an order that is newer than this call.</summary>
    private async Task PaymentsContinueAsync()
    {
        var next = (await ShopAsync()).GetProperty("orders").GetInt32();
        await UntilAsync(
            async () =>
                (await PaymentsAsync()).Where(payment => payment.Order >= next).DistinctBy(payment => payment.By.Split('.')[0]).Count()
                == 2,
            "new payments of both agent types"
        );
    }

    private Task<JsonElement> ShopAsync(string path = "state") => cluster.GetAsync(Shop, path);

    private async Task<string> UnfinishedAsync() => (await ShopAsync("unfinished")).GetRawText();

    private async Task<List<Payment>> PaymentsAsync() =>
        (await ShopAsync()).GetProperty("payments").Deserialize<List<Payment>>(JsonSerializerOptions.Web)!;

    private static Task UntilAsync(Func<Task<bool>> condition, string what) => Eventually.Until(condition, MaxWait, what, Cancel);

    private sealed record Payment(int Order, string By);
}

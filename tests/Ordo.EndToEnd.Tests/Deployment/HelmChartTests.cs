namespace Ordo.EndToEnd.Tests.Deployment;

[Part(TestPart.Deployment)]
[Kind(TestKind.Exclusive)]
public sealed class HelmChartTests : IAsyncLifetime
{
    private const string Exec = "kubectl -n ordo exec -i ordo-1 -- ";
    private const int SpareHost = 4;

    private readonly KubernetesControlPlane _kubernetes = new();

    public async ValueTask InitializeAsync()
    {
        await _kubernetes.StartAsync();
        await _kubernetes.DefineKindAsync("monitoring.coreos.com", "ServiceMonitor");
        await _kubernetes.DefineKindAsync("monitoring.coreos.com", "PrometheusRule");
        await _kubernetes.DefineKindAsync("cert-manager.io", "Issuer");
        await _kubernetes.DefineKindAsync("cert-manager.io", "Certificate");
    }

    public ValueTask DisposeAsync() => _kubernetes.DisposeAsync();

    [Fact]
    public async Task Guide_leads_to_a_secured_cluster_with_a_backup()
    {
        await using var testbed = await MultiHostTestbed.StartAsync(SpareHost);
        List<SimulatedPod>? members = null;
        foreach (var (line, _) in MarkdownGuide.ReadShellCommands("docs/guides/kubernetes.md"))
        {
            if (!line.StartsWith(Exec, StringComparison.Ordinal))
            {
                await RunAsync(line);
                continue;
            }

            members ??= await StartMembersAsync(testbed);
            var pipeline = line[Exec.Length..].Split(" | ", 2);
            var output = (await members[0].ExecAsync(pipeline[0])).AssertSuccess();
            if (pipeline is [_, var reader])
            {
                (await _kubernetes.RunAsync(reader, $"{output[0]}\n")).AssertSuccess();
            }
        }

        await AssertSecuredAndReadyAsync(members!);
        var job = new SimulatedPod(
            _kubernetes,
            testbed,
            SpareHost,
            (await _kubernetes.WaitForPodsAsync("backup", 1))[0]!
        );
        await job.PrepareAsync();
        (await job.ExecAsync(job.Command)).AssertSuccess();
        Assert.Single(Directory.GetFiles(testbed.GetPath(SpareHost, "/backups"), "*.manifest"));
        Assert.Equal(["ca.crt"], (await job.ExecAsync("ls /secrets/tls")).AssertSuccess());

        Assert.Equal(
            ["0"],
            await RunAsync("kubectl get secret ordo-monitoring -o jsonpath={.data.token} | base64 -d | wc -l")
        );
        await RunAsync("kubectl get prometheusrule ordo -o jsonpath={.spec} > rules; promtool check rules rules");
        await RunAsync("helm get manifest ordo > manifest; ! grep -w init manifest");
        Assert.Empty(await RunAsync("helm get hooks ordo"));

        await AddFourthMemberAsync(testbed, members![0]);

        await RunAsync("helm uninstall ordo");
        await _kubernetes.WaitForPodsAsync("member", 0);
        Assert.Equal(5, (await RunAsync("kubectl get pvc --no-headers | grep -v Terminating")).Count);
    }

    [Fact]
    public async Task Error_messages_and_notes_lead_to_a_cluster_on_etcd_with_a_ZooKeeper_port()
    {
        const string Install =
            "helm install billing ./helm --set 'etcd.servers={10.0.0.4:2379}' --set settings.etcd.insecure=true "
            + "--set zookeeper.enabled=true,settings.cluster.discoveryPeriod=0s,settings.etcd.maxBytes=2147483648";
        await RunAsync("kubectl create namespace ordo");
        foreach (var secret in new[] { "ordo-billing-admin", "ordo-billing-tls" })
        {
            var attempt = await _kubernetes.RunAsync(Install);
            attempt.AssertFailedWithOneErrorLine(1, $"The Secret '{secret}' does not exist.");
            await RunAsync(attempt.ErrorLines[0].Split("Create it with: ")[1]);
        }

        var notes = await RunAsync(Install);
        var init = notes.Single(line => line.Contains("cluster init", StringComparison.Ordinal));
        Assert.Contains(notes, line => line.Contains("10.0.0.4:2379 without TLS", StringComparison.Ordinal));

        await using var testbed = await MultiHostTestbed.StartAsync(SpareHost);
        const string Etcd =
            "etcd --listen-client-urls http://10.0.0.4:2379 --advertise-client-urls http://10.0.0.4:2379";
        (await testbed.RunShellOnHostAsync(SpareHost, $"{Etcd} > log 2>&1 &")).AssertSuccess();
        var members = await StartMembersAsync(testbed);
        (await members[0].ExecAsync(init.Split("exec -i ordo-billing-1 -- ")[1])).AssertSuccess();
        await AssertSecuredAndReadyAsync(members);
        (
            await members[0].ExecAsync("ordo cluster status --token-file /dev/stdin < admin.token | grep etcd")
        ).AssertSuccess();
        (await members[0].ExecAsync("echo ruok | openssl s_client -quiet 10.0.0.2:7411 | grep imok")).AssertSuccess();
    }

    [Fact]
    public async Task All_options_pass_strict_validation_and_unknown_values_are_rejected()
    {
        const string Options =
            "--set tls.certManager=true,backup.enabled=true,monitoring.enabled=true,maintenance=true "
            + "--set 'etcd.servers={https://etcd:2379},image.pullSecrets={pull},tls.extraHosts={ordo.example}' "
            + "--set etcd.caSecretName=a,etcd.certificateSecretName=b,etcd.userSecretName=c,monitoring.labels.team=d "
            + "--set members=5,antiAffinityKey=,storage.className=fast -f values.yaml";
        var digest = $"sha256:{new string('a', 64)}";
        var values = $$"""
            image: { digest: "{{digest}}" }
            commonLabels: { team: e, app.kubernetes.io/name: ignored }
            commonAnnotations: { owner: f }
            podLabels: { tier: g }
            podAnnotations: { note: h }
            serviceAccount: { annotations: { role: i } }
            extraEnv: [{ name: TZ, value: UTC }]
            priorityClassName: high
            topologySpreadConstraints: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule }]
            service: { type: LoadBalancer, annotations: { internal: j }, loadBalancerSourceRanges: [10.0.0.0/8] }
            networkPolicy: { enabled: true, clients: [{ podSelector: { matchLabels: { app: shop } } }] }
            kubernetesIssuer: { enabled: true }
            """;
        File.WriteAllText(_kubernetes.Folder["values.yaml"], values);
        await RunAsync("kubectl create namespace ordo; kubectl create priorityclass high");
        await RunAsync($"helm lint --strict ./helm {Options}");

        // GitOps tools render a chart in this way, without looking at Secrets.
        await RunAsync($"helm template ordo ./helm {Options} | kubectl apply --validate=strict -f -");

        await _kubernetes.WaitForPodsAsync("member", 5);
        (string Object, string Filter, string Expected)[] fields =
        [
            ("pod/ordo-1", ".spec.containers[0].image", $"ordo:0.0.0@{digest}"),
            ("pod/ordo-1", ".metadata | .labels.team + .labels.tier + .annotations.note", "egh"),
            (
                "pod/ordo-1",
                ".spec | .serviceAccountName, .priorityClassName, .containers[0].env[-1].name",
                "ordo high TZ"
            ),
            ("pod/ordo-1", ".spec.topologySpreadConstraints[0].labelSelector.matchLabels[]", "member ordo ordo"),
            ("pod/ordo-1", ".spec.containers[0].volumeMounts[-1].mountPath", "/secrets/kubernetes"),
            ("pod/ordo-1", ".spec.volumes[].projected | .. | .path? // empty", "token ca.crt"),
            ("configmap/ordo", ".data[] | fromjson.access[]", "/secrets/kubernetes/ca.crt /secrets/kubernetes/token"),
            ("serviceaccount/ordo", ".metadata | .labels.team + .annotations.owner + .annotations.role", "efi"),
            ("servicemonitor/ordo", ".metadata.labels.team", "d"),
            ("service/ordo", ".metadata.annotations.internal, .spec.loadBalancerSourceRanges[]", "j 10.0.0.0/8"),
            ("networkpolicy/ordo", ".spec.ingress[] | .ports[].port, (.from | length)", "7412 1 7410 2"),
        ];
        foreach (var (name, filter, expected) in fields)
        {
            Assert.Equal(expected, string.Join(' ', await RunAsync($"kubectl get {name} -o json | jq -r '{filter}'")));
        }

        await RunAsync("helm template ordo ./helm --set replicas=5 2>&1 | grep \"'replicas' not allowed\"");
    }

    [Fact]
    public async Task Settings_change_the_pod_template_but_the_number_of_members_does_not()
    {
        var original = await RenderAsync("members=3");

        Assert.Equal(original, await RenderAsync("members=4"));
        Assert.NotEqual(original, await RenderAsync("settings.cluster.discoveryPeriod=1m"));
        Assert.NotEqual(original, await RenderAsync("etcd.servers={etcd:2379}"));

        Task<IReadOnlyList<string>> RenderAsync(string value) =>
            RunAsync($"helm template ordo ./helm -s templates/statefulset.yaml --set '{value}' | grep -v replicas:");
    }

    private static async Task AssertSecuredAndReadyAsync(List<SimulatedPod> members)
    {
        foreach (var (index, member) in members.Index())
        {
            await Eventually.TrueAsync("the pod is ready", () => member.PassesAsync("readinessProbe"));
            Assert.Equal([$"{index + 1}"], (await member.ExecAsAdminAsync("ordo next tickets")).AssertSuccess());
            (await member.ExecAsync("env > variables; ! grep -f admin.token variables")).AssertSuccess();
        }

        (await members[0].ExecAsync("ordo next tickets")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "Authentication required"
        );
        (await members[0].ExecAsAdminAsync("ordo cluster init")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "already initialized"
        );
    }

    private async Task AddFourthMemberAsync(MultiHostTestbed testbed, SimulatedPod first)
    {
        await RunAsync("helm upgrade ordo ./helm --reset-then-reuse-values --set members=4");
        var pods = await _kubernetes.WaitForPodsAsync("member", 4);
        Assert.Single(
            pods.DistinctBy(
                pod => $"{pod!["metadata"]!["labels"]!["controller-revision-hash"]}",
                StringComparer.Ordinal
            )
        );

        var fourth = new SimulatedPod(_kubernetes, testbed, SpareHost, pods[3]!);
        for (var host = 1; host <= SpareHost; host++)
        {
            File.AppendAllLines(testbed.GetPath(host, "/etc/hosts"), [fourth.DnsEntry]);
        }

        await fourth.PrepareAsync();
        await fourth.StartAsync();
        await Eventually.TrueAsync(fourth.ReadLog, () => fourth.PassesAsync("livenessProbe"));
        (await first.ExecAsAdminAsync("ordo cluster add ordo-4.ordo-members.ordo.svc:7412")).AssertSuccess();
        await Eventually.TrueAsync(fourth.ReadLog, () => fourth.PassesAsync("readinessProbe"));
        Assert.Equal(["4"], (await fourth.ExecAsAdminAsync("ordo next tickets")).AssertSuccess());
    }

    private async Task<List<SimulatedPod>> StartMembersAsync(MultiHostTestbed testbed)
    {
        var pods = await _kubernetes.WaitForPodsAsync("member", 3);
        var members = pods.Select((pod, index) => new SimulatedPod(_kubernetes, testbed, index + 1, pod!)).ToList();
        for (var host = 1; host <= SpareHost; host++)
        {
            File.AppendAllLines(
                testbed.GetPath(host, "/etc/hosts"),
                ["10.0.0.2 ordo.ordo.svc", .. members.Select(member => member.DnsEntry)]
            );
        }

        foreach (var member in members)
        {
            await member.PrepareAsync();
            await member.StartAsync();
            await Eventually.TrueAsync(member.ReadLog, () => member.PassesAsync("livenessProbe"));
            Assert.False(await member.PassesAsync("readinessProbe"));
        }

        return members;
    }

    private async Task<IReadOnlyList<string>> RunAsync(string script) =>
        (await _kubernetes.RunAsync(script)).AssertSuccess();
}

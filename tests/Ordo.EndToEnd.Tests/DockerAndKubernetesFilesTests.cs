using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using YamlDotNet.Serialization;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Checks the Ordo configuration and health probes in <c>deploy/Dockerfile</c> and <c>deploy/kubernetes.yaml</c>
/// against the executable, without running a container.
/// </summary>
public sealed class DockerAndKubernetesFilesTests
{
    private const string ConfigPathInContainer = "/etc/ordo/ordo.json";

    private static readonly Dictionary<string, JsonNode> KubernetesManifests = ReadKubernetesManifests();

    private static JsonNode StatefulSetSpec => KubernetesManifests["StatefulSet/ordo"]["spec"]!;

    private static JsonNode ContainerSpec => StatefulSetSpec["template"]!["spec"]!["containers"]![0]!;

    [Fact]
    [Kind(TestKind.Deterministic)]
    public async Task Each_pod_gets_the_member_ID_ports_and_volume_from_the_manifest()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder["ordo.json"], (string)KubernetesManifests["ConfigMap/ordo"]["data"]!["ordo.json"]!);
        var firstOrdinal = (int)StatefulSetSpec["ordinals"]!["start"]!;
        foreach (var pod in Enumerable.Range(firstOrdinal, (int)StatefulSetSpec["replicas"]!))
        {
            var settings = await GetEffectiveConfigAsync(folder, pod);
            Assert.Equal(($"{pod}", "environment"), settings["member"]);
            Assert.Contains(ContainerSpec["volumeMounts"]!.AsArray(), mount =>
                (string)mount!["mountPath"]! == settings["data"].Value
            );
            var keyPrefix = $"cluster:members:{pod - firstOrdinal}";
            Assert.Equal($"ordo-{pod}.{StatefulSetSpec["serviceName"]}", settings[$"{keyPrefix}:address"].Value);
            string[] ports = [settings[$"{keyPrefix}:apiPort"].Value, settings[$"{keyPrefix}:peerPort"].Value];
            Assert.Equal(ports, ContainerSpec["ports"]!.AsArray().Select(port => $"{port!["containerPort"]}"));
            Assert.Equal(
                ports,
                KubernetesManifests[$"Service/{StatefulSetSpec["serviceName"]}"]["spec"]!["ports"]!
                    .AsArray()
                    .Select(port => $"{port!["port"]}")
            );
            Assert.Equal(ports[0], $"{KubernetesManifests["Service/ordo"]["spec"]!["ports"]![0]!["port"]}");
        }
    }

    [Fact]
    public async Task New_member_is_live_and_becomes_ready_after_the_documented_command()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        var member = cluster.GetMemberClient(1);
        cluster.StartMember(1);
        await Eventually.TrueAsync("the member listens", () =>
            cluster.GetMemberStderrLines(1).Any(line => line.Contains("listens at", StringComparison.Ordinal))
        );
        Assert.Equal(HttpStatusCode.OK, await ProbeAsync("livenessProbe"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await ProbeAsync("readinessProbe"));

        // The manifest mentions initialization only in a comment.
        var comment = Assert.Single(File.ReadLines(Repository.GetFullPath("deploy/kubernetes.yaml")), line =>
            line.Contains(" init", StringComparison.Ordinal)
        );
        Assert.StartsWith("#", comment, StringComparison.Ordinal);
        var arguments = comment.Split(" -- ordo ")[1].Split(' ');
        (
            await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, [.. arguments, "--server", member.ApiAddress])
        ).AssertSuccess();
        await Eventually.TrueAsync("the member is ready", async () =>
            await ProbeAsync("readinessProbe") == HttpStatusCode.OK
        );

        async Task<HttpStatusCode> ProbeAsync(string probe) =>
            (await member.SendAsync(HttpMethod.Get, (string)ContainerSpec[probe]!["httpGet"]!["path"]!)).StatusCode;
    }

    /// <summary>
    /// Runs the image's command with a pod's environment, and returns the value and origin of each setting.
    /// </summary>
    private static async Task<Dictionary<string, (string Value, string Origin)>> GetEffectiveConfigAsync(
        TemporaryFolder folder,
        int pod
    )
    {
        var variables = ContainerSpec["env"]!
            .AsArray()
            .ToDictionary(variable => (string)variable!["name"]!, variable => (string?)variable!["value"] ?? $"{pod}");
        var arguments = ReadDockerfileInstruction("CMD")
            .Select(argument => argument == ConfigPathInContainer ? folder["ordo.json"] : argument);
        var output = (
            await TestChildProcess.RunAsync(
                folder.Path,
                Repository.OrdoExecutablePath,
                [.. arguments, "--print-config", "--json"],
                variables
            )
        ).AssertSuccess();
        return JsonNode
            .Parse(Assert.Single(output))!
            .AsArray()
            .ToDictionary(
                value => (string)value!["key"]!,
                value => ((string)value!["value"]!, (string)value["origin"]!)
            );
    }

    private static string[] ReadDockerfileInstruction(string name)
    {
        var line = File.ReadLines(Path.Combine(Repository.Root, "deploy", "Dockerfile"))
            .Single(line => line.StartsWith($"{name} ", StringComparison.Ordinal));
        return JsonSerializer.Deserialize<string[]>(line[name.Length..])!;
    }

    private static Dictionary<string, JsonNode> ReadKubernetesManifests()
    {
        var reader = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build();
        var writer = new SerializerBuilder().JsonCompatible().Build();
        return File.ReadAllText(Path.Combine(Repository.Root, "deploy", "kubernetes.yaml"))
            .Split("\n---\n")
            .Select(text => JsonNode.Parse(writer.Serialize(reader.Deserialize(text)))!)
            .ToDictionary(item => $"{item["kind"]}/{item["metadata"]!["name"]}");
    }
}

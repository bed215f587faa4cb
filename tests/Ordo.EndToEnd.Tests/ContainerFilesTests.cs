using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.EndToEnd.Tests.Clusters;
using YamlDotNet.Serialization;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// No container runs in these tests. What <c>deploy/Dockerfile</c> and <c>deploy/kubernetes.yaml</c> say is told to the
/// program, and asked of it.
/// </summary>
public sealed class ContainerFilesTests
{
    private const string Config = "/etc/ordo/ordo.json";

    private static readonly Dictionary<string, JsonNode> Objects = ReadObjects();

    private static JsonNode Pods => Objects["StatefulSet/ordo"]["spec"]!;

    private static JsonNode Container => Pods["template"]!["spec"]!["containers"]![0]!;

    [Fact]
    public async Task Each_pod_is_the_member_of_its_number_at_the_ports_and_with_the_volume_that_it_is_given()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder["ordo.json"], (string)Objects["ConfigMap/ordo"]["data"]!["ordo.json"]!);
        var first = (int)Pods["ordinals"]!["start"]!;
        foreach (var pod in Enumerable.Range(first, (int)Pods["replicas"]!))
        {
            var told = await EffectiveAsync(folder, pod);
            Assert.Equal(($"{pod}", "environment"), told["member"]);
            Assert.Equal(("true", "environment"), told["bootstrap"]);
            Assert.Contains(Container["volumeMounts"]!.AsArray(), mount =>
                (string)mount!["mountPath"]! == told["data"].Value
            );
            var at = $"cluster:members:{pod - first}";
            Assert.Equal($"ordo-{pod}.{Pods["serviceName"]}", told[$"{at}:address"].Value);
            string[] ports = [told[$"{at}:apiPort"].Value, told[$"{at}:peerPort"].Value];
            Assert.Equal(ports, Container["ports"]!.AsArray().Select(port => $"{port!["containerPort"]}"));
            Assert.Equal(
                ports,
                Objects[$"Service/{Pods["serviceName"]}"]["spec"]!["ports"]!
                    .AsArray()
                    .Select(port => $"{port!["port"]}")
            );
            Assert.Equal(ports[0], $"{Objects["Service/ordo"]["spec"]!["ports"]![0]!["port"]}");
        }
    }

    [Fact]
    public async Task A_member_answers_the_probes()
    {
        await using var cluster = await ServedCluster.StartAsync(1);
        foreach (var probe in new[] { "readinessProbe", "livenessProbe" })
        {
            var path = (string)Container[probe]!["httpGet"]!["path"]!;
            Assert.Equal(HttpStatusCode.OK, (await cluster.Member(1).SendAsync(HttpMethod.Get, path)).Status);
        }
    }

    /// <summary>
    /// What the image's command would run with in a pod, by the program itself: each value and where it comes from.
    /// </summary>
    private static async Task<Dictionary<string, (string Value, string Origin)>> EffectiveAsync(
        TemporaryFolder folder,
        int pod
    )
    {
        var variables = Container["env"]!
            .AsArray()
            .ToDictionary(variable => (string)variable!["name"]!, variable => (string?)variable!["value"] ?? $"{pod}");
        var words = InstructionOf("CMD").Select(word => word == Config ? folder["ordo.json"] : word);
        var printed = (
            await RunningProgram.RunAsync(
                folder.Path,
                Repository.Ordo,
                [.. words, "--print-config", "--json"],
                variables
            )
        ).Succeeded();
        return JsonNode
            .Parse(Assert.Single(printed))!
            .AsArray()
            .ToDictionary(
                value => (string)value!["key"]!,
                value => ((string)value!["value"]!, (string)value["origin"]!)
            );
    }

    private static string[] InstructionOf(string name)
    {
        var line = File.ReadLines(Path.Combine(Repository.Root, "deploy", "Dockerfile"))
            .Single(line => line.StartsWith($"{name} ", StringComparison.Ordinal));
        return JsonSerializer.Deserialize<string[]>(line[name.Length..])!;
    }

    private static Dictionary<string, JsonNode> ReadObjects()
    {
        var reader = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build();
        var writer = new SerializerBuilder().JsonCompatible().Build();
        return File.ReadAllText(Path.Combine(Repository.Root, "deploy", "kubernetes.yaml"))
            .Split("\n---\n")
            .Select(text => JsonNode.Parse(writer.Serialize(reader.Deserialize(text)))!)
            .ToDictionary(item => $"{item["kind"]}/{item["metadata"]!["name"]}");
    }
}

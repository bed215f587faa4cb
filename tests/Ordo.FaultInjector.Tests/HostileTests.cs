using System.Text;
using Ordo.FaultInjector.Hostile;
using Ordo.Protocol.V1;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Tests;

public sealed class HostileTests
{
    private const int GrpcHeaderBytes = 5;
    private const string OpenApi = """
        { "paths": { "/v1/queues/{name}": { "put": {
          "parameters": [
            { "name": "name", "in": "path", "required": true, "schema": { "type": "string" } },
            { "name": "leaseId", "in": "query", "schema": { "type": "integer" } }
          ],
          "requestBody": { "content": { "application/json": { "schema": {
            "type": "object", "properties": { "count": { "type": "integer" }, "color": { "type": "string" } }
          } } } }
        } } } }
        """;

    private static readonly Scene Scene = CreateScene();

    /// <summary>OperationCatalogTests checks that the RPCs are exactly the server's operations.</summary>
    [Theory]
    [Tier(TestTier.Integration)]
    [InlineData("plain")]
    [InlineData("all-fields")]
    [InlineData("repeat-100")]
    [InlineData("unknown-16k")]
    public void Every_rpc_gets_a_request_that_can_be_parsed(string mutation)
    {
        var declaredCount = Repository
            .EnumerateFiles(["proto"], "*.proto")
            .SelectMany(file => File.ReadLines(Repository.GetFullPath(file)))
            .Count(line => line.TrimStart().StartsWith("rpc ", StringComparison.Ordinal));

        Assert.Equal(declaredCount, GrpcTargets.Rpcs.Count());
        Assert.All(GrpcTargets.Rpcs, rpc =>
        {
            var target = $"grpc.{rpc.Service.Name}.{rpc.Name}";
            var payload = Encode(target, mutation) ?? Encode(target, "plain")!;
            rpc.InputType.Parser.ParseFrom(payload.Bytes[GrpcHeaderBytes..]);
        });
    }

    [Fact]
    public void Every_opcode_gets_a_request() =>
        Assert.All(Enum.GetValues<OpCode>(), opCode =>
            Assert.Equal(Jute.Encode(opCode), Encode($"zk.{opCode}", "plain")!.Bytes[8..12])
        );

    [Fact]
    public void New_route_gets_a_request_with_plausible_values()
    {
        var payload = Assert.IsType<HttpPayload>(Encode("http.put.queues.name", "victim"));

        Assert.Equal("/v1/queues/victim.data?leaseId=9", payload.Url);
        Assert.Equal("""{"count":1}""", Encoding.UTF8.GetString(payload.Bytes));
    }

    [Fact]
    public void Repetition_applies_only_to_the_outermost_list()
    {
        var payload = Encode("grpc.NodeService.Commit.create", "distinct-1000")!;

        var request = CommitRequest.Parser.ParseFrom(payload.Bytes[GrpcHeaderBytes..]);
        Assert.Equal(1_000, request.Operations.DistinctBy(operation => operation.Create.Path).Count());
        Assert.All(request.Operations, operation => Assert.Single(operation.Create.Acl));
    }

    [Fact]
    public void Json_list_can_consist_of_tiny_values()
    {
        var scene = Scene with { OpenApi = File.ReadAllText(Repository.GetFullPath("proto/openapi.json")) };
        var combination = Attack.Parse("flood:writer:http.post.tree.commit:tiny-values-20k").Expand(scene).Single();

        var body = Encoding.UTF8.GetString(combination.Encode(scene)!.Payload.Bytes);

        Assert.Equal($$"""{"operations":[{{string.Join(',', Enumerable.Repeat("{}", 20_000))}}]}""", body);
    }

    [Fact]
    public void Mutation_without_an_effect_is_skipped() => Assert.Null(Encode("zk.Ping", "repeat-100"));

    [Fact]
    public void Plan_escalates_the_most_expensive_request_first()
    {
        Cost[] costs = [CreateCost("zk.Ping", 1_000), CreateCost("zk.Sync", 9_000), CreateCost("zk.Exists", 2_000)];

        Assert.Equal("flood:writer:zk.Sync:plain", $"{AttackPlan.Create(costs).First()}");

        static Cost CreateCost(string target, int allocatedBytes) =>
            new(Find(target, "plain"), 100, new Answer(Verdict.Accepted), allocatedBytes, 0, 0, 0);
    }

    [Theory]
    [InlineData(10_000, 1, "")]
    [InlineData(10_001, 1, "wait")]
    [InlineData(10, 2, "no-election")]
    public void Long_wait_or_new_term_is_a_finding(int waitMs, int lastTerm, string checker)
    {
        var observations = new Observations();

        observations.AddWait("ID", TimeSpan.FromMilliseconds(waitMs), error: null);
        foreach (var term in (int[])[1, lastTerm])
        {
            observations.AddMetrics(
                new Dictionary<string, double>
                {
                    ["ordo_term"] = term,
                    ["dotnet_gc_heap_bytes"] = 0,
                    ["process_resident_memory_bytes"] = 0,
                }
            );
        }

        Assert.Equal(checker, string.Concat(observations.Findings.Keys));
    }

    private static Combination Find(string target, string mutation) =>
        Assert.Single(Attack.Parse($"flood:writer:{target}:{mutation}").Expand(Scene));

    private static Payload? Encode(string target, string mutation) => Find(target, mutation).Encode(Scene)?.Payload;

    private static Scene CreateScene()
    {
        using var folder = new TemporaryFolder();
        SelfSignedCertificate.GeneratePemFiles(folder.Path);
        var accounts = new Dictionary<string, Account> { [Roles.Writer] = new("token", Lease: 7, SpareLease: 8) };
        return new Scene([], File.ReadAllText(folder["certificate.pem"]), accounts, OpenApi) { VictimLease = 9 };
    }
}

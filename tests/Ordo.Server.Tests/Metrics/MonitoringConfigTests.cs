using System.Text.Json.Nodes;

namespace Ordo.Server.Tests.Metrics;

/// <summary>Validates the Prometheus and Grafana files in deploy/ with promtool.</summary>
[Part(TestPart.ThirdParty)]
public sealed class MonitoringConfigTests : IDisposable
{
    private const string PromtoolPath = "/usr/bin/promtool";

    private readonly TemporaryFolder _folder = new();
    private readonly string _deployDirectory = Path.Combine(Repository.Root, "deploy");

    public MonitoringConfigTests() =>
        Prerequisite.Require(File.Exists(PromtoolPath), "promtool from the package prometheus");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Alert_rules_pass_their_promtool_tests()
    {
        var result = await TestChildProcess.RunAsync(
            _deployDirectory,
            PromtoolPath,
            ["test", "rules", "alerts.test.yml", "alerts-prediction.test.yml"]
        );
        Assert.True(result.ExitCode == 0, string.Join('\n', [.. result.OutputLines, .. result.ErrorLines]));
    }

    /// <summary>Checks the syntax of the dashboard's queries without running Grafana.</summary>
    [Fact]
    public async Task Every_dashboard_query_is_valid_PromQL()
    {
        var dashboard = JsonNode.Parse(
            await File.ReadAllTextAsync(
                Path.Combine(_deployDirectory, "grafana.json"),
                TestContext.Current.CancellationToken
            )
        )!;
        var queries = dashboard["panels"]!
            .AsArray()
            .SelectMany(panel => panel!["targets"]!.AsArray())
            .Select(target => (string)target!["expr"]!)
            .ToList();
        Assert.InRange(queries.Count, 15, 100);
        var rules = queries.Select(
            (query, index) =>
                new JsonObject
                {
                    ["record"] = $"question_{index}",
                    ["expr"] = query
                        .Replace("$__rate_interval", "1m", StringComparison.Ordinal)
                        .Replace("$job", "ordo", StringComparison.Ordinal),
                }
        );
        var rulesFile = new JsonObject
        {
            ["groups"] = new JsonArray(
                new JsonObject { ["name"] = "dashboard", ["rules"] = new JsonArray([.. rules]) }
            ),
        };
        // promtool expects YAML. YAML is a superset of JSON, so the test can write the rules as JSON.
        await File.WriteAllTextAsync(
            _folder["rules.json"],
            rulesFile.ToJsonString(),
            TestContext.Current.CancellationToken
        );
        var result = await TestChildProcess.RunAsync(_folder.Path, PromtoolPath, ["check", "rules", "rules.json"]);
        Assert.True(result.ExitCode == 0, string.Join('\n', [.. result.OutputLines, .. result.ErrorLines]));
    }
}

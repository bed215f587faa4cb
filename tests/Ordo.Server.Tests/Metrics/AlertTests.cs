using System.Text.Json.Nodes;

namespace Ordo.Server.Tests.Metrics;

/// <summary>The files of deploy/ for Prometheus and Grafana, as Prometheus itself reads them.</summary>
[Tier(TestTier.Integration)]
public sealed class AlertTests : IDisposable
{
    private const string Promtool = "/usr/bin/promtool";

    private readonly TemporaryFolder _folder = new();
    private readonly string _deploy = Path.Combine(Repository.Root, "deploy");

    public AlertTests() => Prerequisite.Require(File.Exists(Promtool), "promtool from the package prometheus");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_alert_comes_when_it_hurts_and_not_before()
    {
        var ran = await RunningProgram.RunAsync(_deploy, Promtool, ["test", "rules", "alerts.test.yml"]);
        Assert.True(ran.ExitCode == 0, string.Join('\n', [.. ran.Output, .. ran.Errors]));
    }

    /// <summary>Nothing here runs Grafana; what it would ask, Prometheus must at least understand.</summary>
    [Fact]
    public async Task Every_panel_of_the_dashboard_asks_what_Prometheus_understands()
    {
        var board = JsonNode.Parse(
            await File.ReadAllTextAsync(Path.Combine(_deploy, "grafana.json"), TestContext.Current.CancellationToken)
        )!;
        var questions = board["panels"]!
            .AsArray()
            .SelectMany(panel => panel!["targets"]!.AsArray())
            .Select(target => (string)target!["expr"]!)
            .ToList();
        Assert.InRange(questions.Count, 15, 100);
        var rules = questions.Select(
            (question, at) =>
                new JsonObject
                {
                    ["record"] = $"question_{at}",
                    ["expr"] = question
                        .Replace("$__rate_interval", "1m", StringComparison.Ordinal)
                        .Replace("$job", "ordo", StringComparison.Ordinal),
                }
        );
        var file = new JsonObject
        {
            ["groups"] = new JsonArray(
                new JsonObject { ["name"] = "dashboard", ["rules"] = new JsonArray([.. rules]) }
            ),
        };
        await File.WriteAllTextAsync(_folder["rules.json"], file.ToJsonString(), TestContext.Current.CancellationToken); // JSON is YAML.
        var ran = await RunningProgram.RunAsync(_folder.Path, Promtool, ["check", "rules", "rules.json"]);
        Assert.True(ran.ExitCode == 0, string.Join('\n', [.. ran.Output, .. ran.Errors]));
    }
}

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Ordo.EndToEnd.Tests.CrashPoints;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>Destroys all voters under load, and recovers from a distant standby.</summary>
[Part(TestPart.Faults)]
[Kind(TestKind.Exclusive)]
public sealed class StandbyDrillTests
{
    private const int Standby = 4;
    private const string StandbyConfig = "standby.json";
    private const int CallerCount = 32;

    private static readonly int[] Voters = [1, 2, 3];
    private static readonly TimeSpan Distance = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxLoss = TimeSpan.FromSeconds(2);

    /// <summary>A standby that cannot keep up falls behind by more than the allowed loss in this time.</summary>
    private static readonly TimeSpan LoadDuration = 5 * MaxLoss;

    private readonly ConcurrentQueue<(string Number, string Key, TimeSpan AcknowledgedAt)> _issued = new();

    [Fact]
    public async Task Lost_site_costs_less_than_two_seconds_and_no_number_repeats()
    {
        using var link = new SiteLink(Standby, Distance);
        await using var cluster = await OrdoServeCluster.StartAsync(
            Standby,
            prepare: cluster => Configure(cluster, link),
            membersToStart: Voters.Length
        );
        var standby = cluster.GetMemberClient(Standby);
        cluster.StartMember(Standby, StandbyConfig);
        var primary = $"--server {cluster.GetMemberClient(1).ApiAddress}";
        await RunAsync($"cluster add {SiteLink.Address}:{standby.PeerPort} --learner {primary}");
        await RunAsync($"seq create invoices --format INV-{{id}} {primary}");
        await cluster.WaitUntilReadyAsync(Standby);
        await AssertRequestsCrossTheLinkAsync(standby);

        await DestroyVotersUnderLoadAsync(cluster, link);
        await cluster.KillMemberAsync(Standby);
        Directory.Move(cluster.GetDataDirectory(Standby), Path.Combine(cluster.WorkingDirectory, "retired"));
        await RunAsync($"cluster recover retired --config {StandbyConfig} --member {Standby} --accept-data-loss");
        cluster.StartMember(Standby, StandbyConfig);
        await cluster.WaitUntilReadyAsync(Standby);

        Assert.Equal("sequence-suspended", (await TryIssueAsync(standby, "too-early"))?.ErrorCode);
        Assert.InRange(await MeasureLossAsync(standby), TimeSpan.Zero, MaxLoss);

        var used = _issued.Select(entry => entry.Number).ToHashSet(StringComparer.Ordinal);
        Assert.Equal(_issued.Count, used.Count);
        await File.WriteAllLinesAsync(
            Path.Combine(cluster.WorkingDirectory, "used.csv"),
            used.Select(number => $"invoices,{number}"),
            TestContext.Current.CancellationToken
        );
        await RunAsync($"seq resume --used used.csv --all --skip 100 --yes --server {standby.ApiAddress}");

        var oldest = _issued.First();
        Assert.Equal(oldest.Number, GetNumber(await TryIssueAsync(standby, oldest.Key)));

        // Each caller can have left a gap in the used numbers, so one new number would prove nothing.
        for (var count = 0; count < 10 * CallerCount; count++)
        {
            var next = GetNumber(await TryIssueAsync(standby, $"new-{count}"));
            Assert.True(used.Add(next), $"{next} was issued twice.");
        }

        async Task RunAsync(string command) => (await cluster.RunOrdoAsync(command.Split(' '))).AssertSuccess();
    }

    /// <summary>Routes all peer connections through the link. As in the bundles, each site lists only itself.</summary>
    private static void Configure(OrdoServeCluster cluster, SiteLink link)
    {
        var path = Path.Combine(cluster.WorkingDirectory, "ordo.json");
        var config = JsonNode.Parse(File.ReadAllText(path))!;
        config["listen"] = "127.0.0.1";
        var members = config["cluster"]!["members"]!.AsArray();
        foreach (var member in members)
        {
            member!["address"] = SiteLink.Address;
            link.Listen((int)member["peerPort"]!);
        }

        var standby = members[Standby - 1];
        members.Remove(standby);
        File.WriteAllText(path, config.ToJsonString());
        config["cluster"]!["members"] = new JsonArray(standby);
        File.WriteAllText(Path.Combine(cluster.WorkingDirectory, StandbyConfig), config.ToJsonString());
    }

    private static async Task AssertRequestsCrossTheLinkAsync(MemberHttpClient standby)
    {
        for (var id = 1; id <= 5; id++)
        {
            var stopwatch = Stopwatch.StartNew();
            Assert.Equal(id, (await standby.NextIdsAsync("probe")).FirstIssuedId);
            Assert.True(stopwatch.Elapsed >= 2 * Distance, $"A round trip took only {stopwatch.Elapsed}.");
        }
    }

    private static Task<MemberHttpResponse?> TryIssueAsync(MemberHttpClient member, string key) =>
        member.TrySendAsync(HttpMethod.Post, "v1/sequences/invoices/next?date=2026-12-31", [("Idempotency-Key", key)]);

    private static string GetNumber(MemberHttpResponse? response)
    {
        Assert.NotNull(response);
        Assert.True(response.StatusCode == HttpStatusCode.OK, $"{response}");
        return response.BodyJson.GetProperty("number").GetString()!;
    }

    private async Task DestroyVotersUnderLoadAsync(OrdoServeCluster cluster, SiteLink link)
    {
        var stopwatch = Stopwatch.StartNew();
        var callers = Enumerable.Range(0, CallerCount).Select(IssueUntilKilledAsync).ToList();
        await Eventually.TrueAsync("the load has lasted long enough", () => stopwatch.Elapsed >= LoadDuration);
        var count = _issued.Count;
        await Eventually.TrueAsync("numbers are being issued", () => _issued.Count > count);
        Assert.DoesNotContain(callers, caller => caller.IsCompleted);

        link.Cut();
        await Task.WhenAll(Voters.Select(cluster.KillMemberAsync));
        await Task.WhenAll(callers);
        Array.ForEach(Voters, voter => Directory.Delete(cluster.GetDataDirectory(voter), recursive: true));

        async Task IssueUntilKilledAsync(int caller)
        {
            var member = cluster.GetMemberClient(Voters[caller % Voters.Length]);
            var key = $"{Guid.NewGuid()}";
            while (await TryIssueAsync(member, key) is { } response)
            {
                if (!response.IsRetryable)
                {
                    _issued.Enqueue((GetNumber(response), key, stopwatch.Elapsed));
                    key = $"{Guid.NewGuid()}";
                }
            }
        }
    }

    /// <summary>Returns the time from the first acknowledgment that the register lacks to the last of all.</summary>
    private async Task<TimeSpan> MeasureLossAsync(MemberHttpClient standby)
    {
        var register = (await standby.SendAsync(HttpMethod.Get, "v1/sequences/invoices/register"))
            .BodyJson.GetProperty("entries")
            .EnumerateArray()
            .Select(entry => (entry.GetProperty("number").GetString(), entry.GetProperty("idempotencyKey").GetString()))
            .ToHashSet();
        var missing = _issued.Where(entry => !register.Contains((entry.Number, entry.Key))).ToList();
        var end = _issued.Max(entry => entry.AcknowledgedAt);
        var loss = end - missing.Select(entry => entry.AcknowledgedAt).Append(end).Min();
        MeasurementLog.Write(
            "standby-drill.txt",
            [
                $"{_issued.Count:N0} numbers at {_issued.Count / end.TotalSeconds:N0} per second",
                $"{missing.Count:N0} numbers missing, from the last {loss.TotalMilliseconds:N0} ms",
            ]
        );
        return loss;
    }
}

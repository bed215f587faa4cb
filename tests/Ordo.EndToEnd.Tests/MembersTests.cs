using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests;

/// <summary>Members come and go while others give numbers.</summary>
public sealed class MembersTests
{
    [Theory]
    [InlineData("", 3)]
    [InlineData("orders", 1)] // There an empty directory takes itself for the lost one at first.
    public async Task After_its_disk_is_gone_one_command_and_one_start_bring_a_member_back(string name, int members)
    {
        await using var cluster = await ServedCluster.StartAsync(3, prepare: cluster => Name(cluster, name));
        for (var id = 1; id <= members; id++)
        {
            var numbers = Enumerable
                .Range(1, 3)
                .Select(async number => (await cluster.Member(number).NextAsync("invoices")).First);
            Assert.Equal(3, (await Task.WhenAll(numbers)).Distinct().Count());
            await cluster.KillAsync(id);
            Directory.Delete(cluster.DataOf(id), recursive: true);

            // With two members left, a stall of either one ends the term. The command is idempotent, so it is repeated.
            Finished? replaced = null;
            await Until.TrueAsync(
                () => $"member {id} is replaced: {string.Join(" | ", replaced!.Errors)}",
                async () => (replaced = await RunAsync(cluster, "replace", $"{id}")).ExitCode == 0
            );
            Assert.StartsWith(
                $"member {id} is awaited: start it with an empty directory",
                Assert.Single(replaced!.Output),
                StringComparison.Ordinal
            );
            cluster.StartMember(id);
            await cluster.VotesAsync(id);
        }

        Assert.Equal((3 * members) + 1, (await cluster.Member(2).NextAsync("invoices")).First);
    }

    [Fact]
    public async Task A_new_member_joins_learns_votes_and_goes()
    {
        await using var cluster = await ServedCluster.StartAsync(
            4,
            prepare: cluster =>
            {
                // The commands below are sent once, and only to members 1 to 3, so the leader must not change.
                cluster.Configure("election", new JsonObject { ["timeoutMinMs"] = 3000, ["timeoutMaxMs"] = 4000 });
                Reduce(cluster, to: 3);
            },
            started: 3
        );
        Assert.Equal(1, (await cluster.Member(1).NextAsync("invoices")).First);
        var address = $"127.0.0.1:{cluster.Member(4).PeerPort}";
        (await RunAsync(cluster, "add", address)).SaysOnly(1, $"No member answers at {address}");

        cluster.StartMember(4, bootstrap: false);
        await Until.TrueAsync("member 4 has found the cluster", () =>
            Refuses4Async(cluster, $"ordo cluster add {address}")
        );
        Assert.StartsWith(
            "member 4 is a learner",
            Assert.Single((await RunAsync(cluster, "add", address, "--learner")).Output),
            StringComparison.Ordinal
        );
        await cluster.ReadyAsync(4);
        Assert.Equal(2, (await cluster.Member(4).NextAsync("invoices")).First);
        (await RunAsync(cluster, "add", address)).SaysOnly(1, "Member 4 belongs to the cluster already");
        Assert.StartsWith(
            "member 4 votes",
            Assert.Single((await RunAsync(cluster, "promote", "4")).Output),
            StringComparison.Ordinal
        );

        (await RunAsync(cluster, "replace", "4")).SaysOnly(
            1,
            "is there with its directory: there is nothing to replace"
        );
        (await RunAsync(cluster, "remove", "9")).SaysOnly(1, "There is no member 9; the cluster has 1, 2, 3, 4.");
        Assert.StartsWith(
            "member 4 was removed",
            Assert.Single((await RunAsync(cluster, "remove", "4")).Output),
            StringComparison.Ordinal
        );
        await Until.TrueAsync("member 4 knows", () => Refuses4Async(cluster, "was removed from the cluster"));
        Assert.Equal(3, (await cluster.Member(1).NextAsync("invoices")).First);
    }

    [Fact]
    public async Task Promote_reports_the_new_role_although_the_first_server_has_not_applied_the_change()
    {
        await using var follower = await StartFakeMemberAsync(Results.StatusCode(503), roleOfMember4: "learner");
        await using var leader = await StartFakeMemberAsync(
            Results.Json(new { member = 4 }),
            roleOfMember4: "follower"
        );
        var servers = $"{follower.Urls.Single()},{leader.Urls.Single()}";

        var promoted = await RunningProgram.RunOrdoAsync(
            Path.GetTempPath(),
            "cluster",
            "promote",
            "4",
            "--server",
            servers
        );

        Assert.Equal(["member 4 votes"], promoted.Succeeded());

        static async Task<WebApplication> StartFakeMemberAsync(IResult responseToChange, string roleOfMember4)
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls($"http://127.0.0.1:{FreePorts.Tcp()}");
            var member = builder.Build();
            member.MapPost("/v1/cluster/members", () => responseToChange);
            member.MapGet("/v1/cluster", () =>
                new { leader = 2, members = new[] { new { id = 4, role = roleOfMember4 } } }
            );
            await member.StartAsync();
            return member;
        }
    }

    [Fact]
    public async Task A_member_that_moved_is_found_where_it_says()
    {
        await using var cluster = await ServedCluster.StartAsync(3);
        await cluster.KillAsync(3);
        var moved = MemberPorts.Base(1);
        var path = Path.Combine(cluster.Folder, "ordo.json");
        var file = JsonNode.Parse(await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken))!;
        var entry = file["cluster"]!["members"]![2]!;
        (entry["apiPort"], entry["peerPort"]) = (moved, moved + 2);
        await File.WriteAllTextAsync(
            Path.Combine(cluster.Folder, "ordo-all.json"),
            file.ToJsonString(),
            TestContext.Current.CancellationToken
        );

        cluster.StartMember(3, bootstrap: false);
        using var there = new MemberApi(3, $"127.0.0.1:{moved}");
        await Until.TrueAsync("the member is ready where it is now", there.IsReadyAsync);
        Assert.Equal(1, (await there.NextAsync("invoices")).First);
        var leader = await MemberApi.LeaderOfAsync([cluster.Member(1), cluster.Member(2), there]);
        await cluster.KillAsync(leader == 1 ? 2 : 1); // From now on it is needed.
        Assert.Equal(2, (await there.NextAsync("invoices")).First);
    }

    [Fact]
    public async Task Members_take_TLS_one_after_the_other_and_then_nothing_else()
    {
        await using var cluster = await ServedCluster.StartAsync(3);
        (await RunningProgram.RunOrdoAsync(cluster.Folder, "certs", "dev", "--out", "certs")).Succeeded();
        var path = Path.Combine(cluster.Folder, "ordo.json");
        var file = JsonNode.Parse(await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken))!;
        file["tls"] = new JsonObject
        {
            ["certificate"] = "certs/member.pem",
            ["key"] = "certs/member.key",
            ["authority"] = "certs/authority.pem",
        };
        await File.WriteAllTextAsync(
            Path.Combine(cluster.Folder, "ordo-all.json"),
            file.ToJsonString(),
            TestContext.Current.CancellationToken
        );
        var trusting = new Dictionary<string, string>
        {
            ["SSL_CERT_FILE"] = Path.Combine(cluster.Folder, "certs", "authority.pem"),
        };
        for (var id = 1; id <= 3; id++)
        {
            await cluster.KillAsync(id);
            cluster.StartMember(id, bootstrap: false);
            await Until.TrueAsync($"member {id} listens", () =>
                cluster.ErrorsOf(id).Any(line => line.Contains("listens at", StringComparison.Ordinal))
            );
            var next = await RunningProgram.RunAsync(
                cluster.Folder,
                Repository.Ordo,
                ["next", "invoices", "--server", $"https://{cluster.Member(id).Address}"],
                trusting
            );
            Assert.Equal([$"{id}"], next.Succeeded());
        }

        await cluster.KillAsync(1);
        cluster.StartMember(1); // Without its certificate nobody talks to it any more.
        await Until.TrueAsync("it is told why", () =>
            cluster
                .ErrorsOf(1)
                .Any(line => line.Contains("speak TLS only: set tls:authority", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task The_only_voter_stays()
    {
        await using var cluster = await ServedCluster.StartAsync(1);
        (await RunAsync(cluster, "remove", "1")).SaysOnly(1, "Member 1 has the only vote. Add another member first.");
        Assert.Equal(1, (await cluster.Member(1).NextAsync("invoices")).First);
    }

    private static Task<Finished> RunAsync(ServedCluster cluster, string verb, params string[] arguments) =>
        RunningProgram.RunOrdoAsync(
            cluster.Folder,
            [
                "cluster",
                verb,
                .. arguments,
                "--server",
                string.Join(',', cluster.Members.Where(member => member.Id < 4).Select(member => member.Address)),
            ]
        );

    private static async Task<bool> Refuses4Async(ServedCluster cluster, string reason) =>
        await cluster.Member(4).TryNextAsync("invoices") is { } answer
        && answer.Text.Contains(reason, StringComparison.Ordinal);

    private static void Name(ServedCluster cluster, string name)
    {
        var path = Path.Combine(cluster.Folder, "ordo.json");
        var file = JsonNode.Parse(File.ReadAllText(path))!;
        file["cluster"]!["name"] = name;
        File.WriteAllText(path, file.ToJsonString());
    }

    /// <summary>
    /// Who forms the cluster knows only the first members; the last one has a file of its own that names all.
    /// </summary>
    private static void Reduce(ServedCluster cluster, int to)
    {
        var path = Path.Combine(cluster.Folder, "ordo.json");
        var all = File.ReadAllText(path);
        File.WriteAllText(Path.Combine(cluster.Folder, "ordo-all.json"), all);
        var file = JsonNode.Parse(all)!;
        file["cluster"]!["members"]!.AsArray().RemoveAt(to);
        File.WriteAllText(path, file.ToJsonString());
    }
}

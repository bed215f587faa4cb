using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Tests the console's overview on clusters of separate processes.</summary>
[Part(TestPart.Variants)]
public sealed class ConsoleClusterTests(ChromiumFixture chromium) : IClassFixture<ChromiumFixture>
{
    [Fact]
    public async Task Console_shows_the_cluster_name_and_the_time_zone()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        await cluster
            .StartMember(1, launcher: ["env", "ORDO_CLUSTER__NAME=billing"])
            .WaitForErrorLineAsync(line => line.Contains("listens at", StringComparison.Ordinal));
        var address = cluster.GetMemberClient(1).ApiAddress;
        await using var console = await ConsolePage.OpenAsync(chromium, address, "", timeZone: "Asia/Tokyo");

        await Expect(console.Header).ToContainTextAsync("billing");
        await Expect(console.Header).ToContainTextAsync("Times in Asia/Tokyo");
        await Expect(console.Page).ToHaveTitleAsync("Overview · billing · Ordo");
    }

    [Fact]
    public async Task Console_of_a_waiting_member_says_what_to_do()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        await cluster
            .StartMember(1)
            .WaitForErrorLineAsync(line => line.Contains("listens at", StringComparison.Ordinal));
        await using var console = await ConsolePage.OpenAsync(chromium, cluster.GetMemberClient(1).ApiAddress, "");
        await console.ShowsAsync("Unavailable");
        await console.ShowsAsync("ordo cluster init");

        await cluster.InitializeAsync();
        await console.ShowsAsync("Healthy Quorum 1 of 1 voters working");
    }

    [Fact]
    public async Task Console_of_a_follower_changes_the_leader_and_the_members_and_downloads_a_backup()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(
            4,
            prepare: cluster =>
            {
                cluster.UseLongElectionTimeouts();
                cluster.LimitConfigToInitialMembers(count: 3);
            },
            membersToStart: 3
        );
        var newMember = cluster.StartMember(4, "ordo-all.json");
        var follower = (await cluster.WaitForLeaderIdAsync() % 3) + 1;
        var other = (follower % 3) + 1;
        await using var console = await ConsolePage.OpenAsync(
            chromium,
            cluster.GetMemberClient(follower).ApiAddress,
            ""
        );
        await console.ShowsAsync("Healthy Quorum 3 of 3 voters working, 2 needed");
        Assert.Equal(1, (await cluster.GetMemberClient(follower).NextIdsAsync("tickets")).FirstIssuedId);
        await console.ShowsAsync("GiB sequences");
        await Expect(console.Rows).ToContainTextAsync([" ms", " ms", " ms"]);
        await Expect(console.Main.Locator(".u-axis")).ToHaveCountAsync(4);
        await console.AssertAccessibleAsync();

        await console.RunAsync($"Make leader member {other}");
        await console.ShowsAsync($"Leader Member {other}");
        await newMember.WaitForErrorLineAsync(line => line.Contains("listens at", StringComparison.Ordinal));
        await console.Button("Add member").ClickAsync();
        await console.Dialog.GetByLabel("learner").CheckAsync();
        await console.SubmitAsync(("Peer address", $"127.0.0.1:{cluster.GetMemberClient(4).PeerPort}"));
        await cluster.WaitUntilReadyAsync(4);
        await console.RunAsync("Promote member 4");
        await console.ShowsAsync("4 of 4 voters working, 3 needed");

        await cluster.KillMemberAsync(4);
        await console.ShowsAsync("Degraded");
        await console.ShowsAsync("Member 4 is unreachable");
        await console.RunAsync("Replace member 4", ("confirm", "4"));
        await console.ShowsAsync("4 awaited");
        await console.Button("Remove member 4").ClickAsync();
        await Expect(console.Dialog).ToContainTextAsync("tolerate 1 more failure");
        await console.SubmitAsync(("confirm", "4"));
        await console.ListsAsync("1", "2", "3");

        var backup = await console.DownloadAsync("Download backup");
        var contents = await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, "backup", "verify", backup);
        Assert.Contains("  tickets: last 1", contents.AssertSuccess());

        await console.ShowsAsync("none since the members started");
        await cluster.GetMemberClient(other).SendAsync(HttpMethod.Post, "v1/cluster/backup/confirm");
        await console.ShowsAsync(" ago");
        await Expect(console.Rows).ToContainTextAsync(["iB", "iB", "iB"]);
    }

    [Fact]
    public async Task Removed_member_does_not_judge_the_cluster_and_a_survivor_counts_itself()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(4);
        var (removed, survivor) = (cluster.GetMemberClient(4), cluster.GetMemberClient(1));
        await using (var console = await ConsolePage.OpenAsync(chromium, removed.ApiAddress, ""))
        {
            await console.ShowsAsync("4 of 4 voters working");
            string[] remove = ["cluster", "remove", "4", "--yes", "--server", survivor.ApiAddress];
            (await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, remove)).AssertSuccess();
            await console.ShowsAsync("This member was removed");
            await console.ShowsAsync("Health Unknown");
            await console.ShowsAsync("Try member 1.");
            await Expect(console.Main).Not.ToContainTextAsync("voters working");
        }

        await using var other = await ConsolePage.OpenAsync(chromium, survivor.ApiAddress, "");
        await other.ShowsAsync("Healthy Quorum 3 of 3 voters working");
        await cluster.KillMemberAsync(2);
        await cluster.KillMemberAsync(3);
        await other.ShowsAsync("1 of 3 voters working, and a quorum needs 2. No leader is known.");
        await other.ShowsAsync("Unavailable Quorum 1 of 3 voters working");
    }

    [Fact]
    public async Task Operator_can_sign_in_without_a_quorum_and_the_console_recovers_without_a_reload()
    {
        const string Token = "a-token-of-more-than-20";
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            cluster.SetConfigSection("access", new() { ["adminToken"] = Token })
        );
        await cluster.KillMemberAsync(2);
        await using var console = await ConsolePage.OpenAsync(
            chromium,
            cluster.GetMemberClient(1).ApiAddress,
            "sequences"
        );
        await console.SignInAsync(Token);
        await console.ShowsAsync("Member 2 is unreachable");
        await console.AssertAccessibleAsync();
        await cluster.KillMemberAsync(1);
        await Expect(console.Main.Locator(".outage")).ToContainTextAsync("not responding");

        cluster.StartMember(1);
        cluster.StartMember(2);
        await console.ShowsAsync("There are no sequences yet");
        await Expect(console.Main.Locator(".alert")).ToHaveCountAsync(0);
    }
}

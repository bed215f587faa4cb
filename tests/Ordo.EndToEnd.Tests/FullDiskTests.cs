using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests that a member does not fill its own disk, and that a full disk affects no other member.</summary>
[Part(TestPart.Variants)]
public sealed class FullDiskTests
{
    private const string SequenceName = "invoices";

    /// <summary>The minimum segment size. Only one segment fits on the small disk.</summary>
    private static readonly Dictionary<string, int> SmallSegmentSettings = new() { ["segmentBytes"] = 9 * 1024 * 1024 };

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Member_with_a_full_disk_is_unavailable_until_space_is_freed()
    {
        SmallDisk? disk = null;
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallSegmentSettings, cluster =>
            disk = cluster.MountSmallDisk(1, mebibytes: 12)
        );
        await NearlyFillFirstSegmentAsync(cluster);
        var (ids, unresolvedKeys) = await AllocateIdsUntilDiskFullAsync(cluster);

        var rejected = await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, rejected.StatusCode);
        Assert.Contains("disk of this member is full. Free some disk space", rejected.Body, StringComparison.Ordinal);
        await Eventually.TrueAsync("another member leads", async () => await cluster.WaitForLeaderIdAsync() != 1);
        foreach (var key in unresolvedKeys)
        {
            // Requests in flight when the disk filled up have an unknown outcome. A retry with the same key resolves
            // it.
            var retry = await cluster.GetMemberClient(3).NextIdsAsync(SequenceName, key);
            Assert.Equal(HttpStatusCode.OK, retry.StatusCode);
            ids++;
        }

        Assert.Equal(ids + 1, (await cluster.GetMemberClient(2).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(ids + 2, (await cluster.GetMemberClient(3).NextIdsAsync(SequenceName)).FirstIssuedId);

        disk!.Resize(mebibytes: 40);
        await cluster.WaitUntilReadyAsync(1);
        Assert.Equal(ids + 3, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Flood_of_messages_on_a_small_volume_stops_no_number()
    {
        const int VolumeMebibytes = 256;
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            cluster.MountSmallDisk(1, VolumeMebibytes)
        );
        var member = cluster.GetMemberClient(1);
        await using var client = TestClient.Create(member.ApiAddress);
        var topic = client.GetTopic("events");
        await topic.CreateAsync(new TopicOptions { Retention = new() { MaxBytes = 40 << 20 } }, cancellation);
        var (data, lastId) = (RandomNumberGenerator.GetBytes(1_000_000), 0L);

        for (var count = 0; count < TestRun.ChooseCount(VolumeMebibytes * 5 / 4, 3 * VolumeMebibytes); count++)
        {
            await Eventually.TrueAsync("the message is accepted", async () =>
            {
                Assert.Equal(++lastId, (await member.NextIdsAsync(SequenceName)).FirstIssuedId);
                var failure = await Record.ExceptionAsync(async () =>
                    await topic.PublishAsync(data, cancellationToken: cancellation)
                );
                Assert.True(
                    failure is null or OrdoRejectedException { ErrorCode: OrdoErrorCode.DiskSpaceLow },
                    $"{failure}"
                );
                return failure is null;
            });
        }
    }

    [Fact]
    public async Task Consumer_and_publish_command_wait_until_space_is_no_longer_low()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            cluster.MountSmallDisk(1, mebibytes: 256)
        );
        var member = cluster.GetMemberClient(1);
        await member.SendAsync(HttpMethod.Post, "/v1/topics/orders/messages");
        var filler = await MakeSpaceLowAsync(cluster);
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddOrdoClient(options => options.Endpoints = [member.ApiAddress]);
        builder.Services.AddOrdoConsumer<FailingHandler>(
            "orders",
            "billing",
            new() { DeadLetterTopic = "dead", DeadLetterAfterAttempts = 1 }
        );
        using var host = builder.Build();

        var publish = TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            ["topic", "publish", "orders", "b", "--server", member.ApiAddress]
        );
        await host.StartAsync(cancellation);
        await Eventually.TrueAsync("the consumer reports the rejected dead letter", async () =>
            (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(cancellation)).Entries.Any(
                entry => entry.Value.Description?.Contains("low on disk space", StringComparison.Ordinal) == true
            )
        );
        File.Delete(filler);

        Assert.Equal(0, (await publish).ExitCode);
        var consumer = host.Services.GetRequiredService<IOrdoClient>().GetTopic("orders").GetConsumer("billing");
        await Eventually.TrueAsync("both messages are dead letters", async () =>
            (await consumer.GetAsync(cancellation))?.DeadLetterCount == 2
        );
        await host.StopAsync(cancellation);
    }

    [Fact]
    public async Task Only_one_backup_runs_while_space_is_low()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            cluster.MountSmallDisk(1, mebibytes: 256)
        );
        var member = cluster.GetMemberClient(1);
        await using var client = new OrdoClient(new() { Endpoints = [member.ApiAddress] });
        var data = RandomNumberGenerator.GetBytes(1_000_000);
        for (var count = 0; count < 20; count++)
        {
            await client.GetTopic("events").PublishAsync(data, cancellationToken: cancellation);
        }

        // This backup cannot finish, because it is larger than the buffers of its connection and nobody reads it.
        using var http = new HttpClient();
        using var stalled = await http.GetAsync(
            new Uri($"http://{member.ApiAddress}/v1/cluster/backup"),
            HttpCompletionOption.ResponseHeadersRead,
            cancellation
        );
        await MakeSpaceLowAsync(cluster);

        var second = await member.SendAsync(HttpMethod.Get, "/v1/cluster/backup");

        Assert.Contains("another backup is running", second.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Follower_without_space_for_the_log_catches_up_after_a_large_deletion()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
            cluster.MountSmallDisk(1, mebibytes: 300)
        );
        await using var client = TestClient.Create(cluster.GetMemberClient(2).ApiAddress);
        await cluster.KillMemberAsync(1);
        var (topic, data) = (client.GetTopic("events"), RandomNumberGenerator.GetBytes(1_000_000));
        for (var count = 0; count < 55; count++)
        {
            await topic.PublishAsync(data, cancellationToken: cancellation);
        }

        var directory = cluster.GetDataDirectory(1);
        var filler = new byte[new DriveInfo(directory).AvailableFreeSpace - (24 << 20)];
        await File.WriteAllBytesAsync(Path.Combine(directory, "filler"), filler, cancellation);
        cluster.StartMember(1);
        await Eventually.TrueAsync("the disk is full", () =>
            cluster.GetMemberStderrLines(1).Any(line => line.Contains("disk is full", StringComparison.Ordinal))
        );

        await topic.DeleteAsync(cancellationToken: cancellation);

        await cluster.WaitUntilReadyAsync(1);
    }

    [Fact]
    public async Task Startup_reports_a_disk_too_small_for_the_log()
    {
        using var folder = new TemporaryFolder();
        var port = MemberPorts.AllocateBasePort(1);
        using var disk = SmallDisk.MountAt(Path.Combine(folder.Path, "ordo-data"), 4);
        var up = await TestChildProcess.RunOrdoAsync(folder.Path, "up", "--members", "1", "--base-port", $"{port}");
        Assert.StartsWith(
            "member 1 ended: No space left on the disk for 'wal-",
            up.OutputLines[^1],
            StringComparison.Ordinal
        );
        Assert.Contains(
            $". After you fix the cause, start it again with: {Repository.OrdoExecutablePath} serve --config ",
            up.OutputLines[^1],
            StringComparison.Ordinal
        );
        (up with { OutputLines = [] }).AssertFailedWithOneErrorLine(1, "All members have exited");
        var serve = await TestChildProcess.RunOrdoAsync(
            folder.Path,
            "serve",
            "--config",
            "ordo-data/ordo.json",
            "--member",
            "1"
        );
        Assert.Equal(1, serve.ExitCode);
        Assert.Contains("No space left on the disk", serve.ErrorLines[^1], StringComparison.Ordinal);
    }

    /// <summary>Fills most of the disk of member 1, and returns the path of the file that takes the space.</summary>
    private static async Task<string> MakeSpaceLowAsync(OrdoServeCluster cluster)
    {
        var directory = cluster.GetDataDirectory(1);
        var path = Path.Combine(directory, "filler");
        await File.WriteAllBytesAsync(path, new byte[new DriveInfo(directory).AvailableFreeSpace - (12 << 20)]);
        await Eventually.TrueAsync("messages are rejected", async () =>
            (await cluster.GetMemberClient(1).SendAsync(HttpMethod.Post, "/v1/topics/probe/messages")).ErrorCode
            == "disk-space-low"
        );
        return path;
    }

    /// <summary>
    /// Sends requests with long keys to member 1 until its disk is full. Returns the number of issued IDs and the keys
    /// of the requests whose outcome is unknown.
    /// </summary>
    private static async Task<(long Ids, string[] UnresolvedKeys)> AllocateIdsUntilDiskFullAsync(
        OrdoServeCluster cluster
    )
    {
        var ids = 0L;
        var unresolvedKeys = new List<string>();
        for (var n = 1; n < 10_000; n++)
        {
            var keys = Enumerable.Range(1, 32).Select(i => $"{n}-{i}-".PadRight(200, 'k')).ToArray();
            var responses = await Task.WhenAll(
                keys.Select(key => cluster.GetMemberClient(1).NextIdsAsync(SequenceName, key))
            );
            Assert.All(responses, response =>
                Assert.True(
                    response.StatusCode
                        is HttpStatusCode.OK
                            or HttpStatusCode.ServiceUnavailable
                            or HttpStatusCode.GatewayTimeout,
                    response.Body
                )
            );
            ids += responses.Count(response => response.StatusCode == HttpStatusCode.OK);
            unresolvedKeys.AddRange(keys.Where((_, i) => responses[i].StatusCode == HttpStatusCode.GatewayTimeout));
            if (Array.Exists(responses, response => response.StatusCode != HttpStatusCode.OK
                    && response.Body.Contains("disk", StringComparison.Ordinal)
                    // Ignore "is not responding" errors, which report a slow disk rather than a full one.
                    && !response.Body.Contains("is not responding", StringComparison.Ordinal)))
            {
                return (ids, [.. unresolvedKeys]);
            }
        }

        throw new InvalidOperationException($"The disk is still not full after {ids} IDs.");
    }

    private static async Task NearlyFillFirstSegmentAsync(OrdoServeCluster cluster)
    {
        await using var client = TestClient.Create(cluster.GetMemberClient(2).ApiAddress);

        // Messages and large nodes would be rejected, because the disk is so small. Each key takes about 220 bytes.
        var sequence = client.GetSequence("filler");
        foreach (var numbers in Enumerable.Range(1, 40_000).Chunk(500))
        {
            await Task.WhenAll(
                numbers.Select(async number =>
                    await sequence.NextAsync(
                        $"{number}-".PadRight(200, 'k'),
                        cancellationToken: TestContext.Current.CancellationToken
                    )
                )
            );
        }
    }

    private sealed class FailingHandler : ITopicMessageHandler
    {
        public Task HandleAsync(TopicMessage message, CancellationToken cancellationToken) =>
            throw new IOException("The handler failed.");
    }
}

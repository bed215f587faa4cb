using System.Net;
using System.Net.Http.Json;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Tests that quotas follow the heap. The small heap is what .NET allows in a container with 512 MiB of memory.
/// </summary>
[Part(TestPart.Variants)]
public sealed class MemoryLimitTests
{
    [Fact]
    public async Task Budget_is_reached_before_the_heap_limit_and_survives_a_restart()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var folder = new TemporaryFolder();
        var port = MemberPorts.AllocateBasePort(1);
        var member = $$"""{"id":1,"address":"127.0.0.1","apiPort":{{port}},"peerPort":{{port + 2}},"data":"data"}""";
        await File.WriteAllTextAsync(
            folder["ordo.json"],
            $$$"""{"cluster":{"members":[{{{member}}}]}}""",
            cancellation
        );
        using var api = new MemberHttpClient(1, $"127.0.0.1:{port}");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        var node = new { data = new string('x', 900_000) };
        var nodeCount = 0;

        await using (StartMember())
        {
            (
                await TestChildProcess.RunOrdoAsync(folder.Path, "cluster", "init", "--server", api.ApiAddress)
            ).AssertSuccess();

            // The size of 400 nodes is close to the heap limit.
            while (!await IsRejectedAsFullAsync())
            {
                Assert.True(++nodeCount < 400, "The quota was never reached.");
            }
        }

        await using (var restarted = StartMember())
        {
            await Eventually.TrueAsync("the member is ready", async () =>
                restarted.ExitCodeTask.IsCompleted || await api.IsReadyAsync()
            );
            Assert.True(await IsRejectedAsFullAsync(), "The restarted member must still enforce the quota.");
            Assert.InRange(nodeCount, 66, 68);
            var newest = await api.SendAsync(HttpMethod.Get, $"v1/nodes/{nodeCount - 1}");
            Assert.Equal(HttpStatusCode.OK, newest.StatusCode);
        }

        TestChildProcess StartMember()
        {
            var environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "18000000" };
            return TestChildProcess.Start(
                folder.Path,
                Repository.OrdoExecutablePath,
                ["serve", "--member", "1"],
                environment
            );
        }

        async Task<bool> IsRejectedAsFullAsync()
        {
            using var response = await http.PutAsJsonAsync($"/v1/nodes/{nodeCount}", node, cancellation);
            return response.StatusCode == HttpStatusCode.Conflict
                && (await response.Content.ReadAsStringAsync(cancellation)).Contains(
                    "quota-exceeded",
                    StringComparison.Ordinal
                );
        }
    }

    [Fact]
    public async Task Budget_grows_beyond_a_gibibyte_if_all_members_have_large_heaps()
    {
        using var folder = new TemporaryFolder();
        var basePort = MemberPorts.AllocateBasePort(3);
        await using var cluster = TestChildProcess.Start(
            folder.Path,
            Repository.OrdoExecutablePath,
            ["up", "--base-port", $"{basePort}"],
            new Dictionary<string, string> { ["ORDO_QUOTAS__MEMORYBYTES"] = $"{16L << 30}" }
        );
        await cluster.WaitForOutputLineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
        await using var client = TestClient.Create($"127.0.0.1:{basePort + 10}");

        await Eventually.TrueAsync("the quota has grown", async () =>
            (await client.Admin.GetQuotasAsync()).Memory.Bytes > 1 << 30
        );
    }
}

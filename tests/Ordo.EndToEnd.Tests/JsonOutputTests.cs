using System.Text.RegularExpressions;
using Ordo.EndToEnd.Tests.Locks;

namespace Ordo.EndToEnd.Tests;

/// <summary>The CLI talks gRPC and formats its own JSON, which must stay the same as that of the REST API.</summary>
public sealed class JsonOutputTests
{
    [Fact]
    public async Task Json_output_equals_the_REST_response()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "a", "--format", "{yyyy}-{id}", "--period", "year");
        await cluster.RunOrdoAndGetOutputAsync("next", "a", "--date", "2026-12-31", "--count", "2");
        await cluster.RunOrdoAndGetOutputAsync("seq", "void", "a", "--id", "1", "--reason", "a \"jam\" in Zürich");
        await cluster.RunOrdoAndGetOutputAsync("seq", "close", "a", "2026");
        await cluster.RunOrdoAndGetOutputAsync("topic", "publish", "news", "text");
        await cluster.RunOrdoAndGetOutputAsync("consumer", "create", "news", "mailer", "--from", "end");
        await cluster.RunOrdoAndGetOutputAsync("lock", "nightly", "--hold-at-least", "1h", "--", "true");
        await cluster.RunOrdoAndGetOutputAsync("tree", "create", "/app/color", "--parents");
        var cli = new LockCli(cluster.WorkingDirectory, cluster.GetMemberClient(1).ApiAddress);
        await using var first = cli.StartLocked();
        await using var second = cli.StartLocked();
        await cli.WaitForStatesAsync("holding", "waiting");

        await AssertSameAsync("v1/sequences", "seq", "ls");
        await AssertSameAsync("v1/sequences/a", "seq", "show", "a");
        await AssertSameAsync("v1/sequences/a/register", "seq", "register", "a");
        await AssertSameAsync("v1/cluster/settings", "cluster", "settings");
        await AssertSameAsync("v1/whoami", "access", "whoami");
        await AssertSameAsync("v1/topics", "topic", "ls");
        await AssertSameAsync("v1/topics/news/consumers", "consumer", "list", "news");
        await AssertSameAsync("v1/topics/news/consumers/mailer", "consumer", "get", "news", "mailer");
        await AssertSameAsync("v1/locks", "locks");
        await AssertSameAsync("v1/locks/nightly", "locks", "nightly");
        await AssertSameAsync("v1/locks/job", "locks", "job");
        await AssertSameAsync("v1/leases", "lease", "list");
        await AssertSameAsync("v1/tree/stat/app", "tree", "get", "/app", "--stat");
        await AssertSameAsync("v1/cluster/quotas", "cluster", "quotas");

        async Task AssertSameAsync(string path, params string[] command)
        {
            var printed = Assert.Single(await cluster.RunOrdoAndGetOutputAsync([.. command, "--json"]));
            var response = await cluster.GetMemberClient(1).SendAsync(HttpMethod.Get, path);

            // The client library omits the estimate of a lease's remaining time, which differs in every response.
            Assert.Equal(
                Regex.Replace(response.Body, @",""remainingMs"":\d+", "", default, Eventually.DefaultTimeout),
                printed
            );
        }
    }
}

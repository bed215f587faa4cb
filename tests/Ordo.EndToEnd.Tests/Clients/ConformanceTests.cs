namespace Ordo.EndToEnd.Tests.Clients;

/// <summary>Drives the .NET, Python and TypeScript clients through the same scenarios, on real processes.</summary>
[Part(TestPart.Variants)]
public sealed class ConformanceTests(ClientPackages packages) : IAsyncLifetime
{
    private ClientDriver[] _drivers = [];

    public async ValueTask InitializeAsync()
    {
        await packages.InstallAsync();
        _drivers =
        [
            Start("dotnet", Repository.GetExecutablePath("Ordo.ClientDriver", "Ordo.ClientDriver")),
            Start("python", packages.PythonPath, ClientPackages.GetPythonProgram("driver"), "sync"),
            Start("asyncio", packages.PythonPath, ClientPackages.GetPythonProgram("driver"), "asyncio"),
            Start("typescript", "node", packages.GetNodeProgram("driver")),
            Start("traced", "node", [.. ClientPackages.NodeTracingArguments, packages.GetNodeProgram("driver")]),
        ];

        static ClientDriver Start(string name, string program, params string[] arguments) =>
            new(name, TestChildProcess.Start(Path.GetTempPath(), program, arguments));
    }

    public async ValueTask DisposeAsync() =>
        await TestChildProcess.DisposeAllAsync(_drivers.Select(driver => driver.Process));

    [Fact]
    public async Task Numbers_and_messages_arrive_unchanged()
    {
        await using var cluster = await StartAndConnectAsync();
        var member = cluster.GetMemberClient(1);
        await ForEachAsync(driver =>
            member.CallAsync(HttpMethod.Put, $"sequences/{driver.Name}?start=9223372036854775801&step=2")
        );
        await ExpectAsync("id NAME \"a&b+%", "9223372036854775801");
        await ExpectAsync("id NAME \"a&b+%", "9223372036854775801");
        await ExpectAsync("range NAME 3", "9223372036854775803 9223372036854775807 2");
        await ExpectAsync("id NAME", "rejected exhausted");

        // The register needs two pages, and the first one ends with a skipped range.
        await ForEachAsync(async driver =>
        {
            await member.CallAsync(HttpMethod.Put, $"sequences/{driver.Name}.inv?format=R/{{id}}");
            await member.CallAsync(
                HttpMethod.Post,
                $"sequences/{driver.Name}.inv/next?date=2026-12-30&count=999&idempotencyKey=a"
            );
            await member.CallAsync(HttpMethod.Post, $"sequences/{driver.Name}.inv/advance?afterNumber=R/2000");
        });
        await ExpectAsync("number NAME.inv 2026-12-31 a&b+%", "R/2001 2001 2026-12-31");
        await ExpectAsync("register NAME.inv a&b+%", "issued:a&b+%");
        await ExpectAsync("void NAME.inv R/2001 jam");
        await ExpectAsync("void NAME.inv R/2001 jam", "rejected number-voided");
        await ExpectAsync(
            "register NAME.inv",
            $"{string.Join(' ', Enumerable.Range(1, 999).Select(id => $"issued:R/{id}"))} skipped:2000 void:jam"
        );

        await ExpectAsync("numbers NAME.inv 2026-12-31 2", "R/2002:2002 R/2003:2003");
        await ExpectAsync("existing-id NAME.missing", "rejected sequence-not-found");

        await ExpectAsync("existing-publish NAME", "rejected topic-not-found");
        await ExpectAsync("publish NAME 00ff", "1");
        await ExpectAsync("publish NAME efbbbfc3a9", "2");
        await ExpectAsync("watch NAME 2", "1:00ff:Zoë 2:efbbbfc3a9:Zoë");
        await ExpectAsync("consume NAME 2", "1:00ff:Zoë 2:efbbbfc3a9:Zoë");
        await ForEachAsync(driver =>
            member.WaitForAsync($"topics/{driver.Name}/consumers/worker", json => (long?)json["nextOffset"] == 2)
        );
        await ExpectAsync("consume NAME 1", "2:efbbbfc3a9:Zoë");
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Invalid_input_fails_without_a_cluster()
    {
        string[] invalid =
        [
            "host",
            "host:1/path",
            "ftp://host:1",
            "Token=a",
            "host:1;host:2",
            "host:1;Tokn=a",
            "host:1;Token=a",
        ];
        foreach (var connectionString in invalid)
        {
            await ExpectAsync($"connect {connectionString} 1 1", "invalid-argument");
        }

        await ExpectAsync("connect TOKEN=a=;endpoints=http://127.0.0.1:1/,[::1]:1,localhost:1; 1 1");
        string[] commands = ["id a/b", "id a é", "range a 0", "number a 1999-01-01 r", "publish a/b 00", "lock a 0 0"];
        foreach (var command in commands)
        {
            await ExpectAsync(command, "invalid-argument");
        }

        await ExpectAsync("id a", "unavailable");
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Write_takes_effect_once_if_its_response_is_dropped()
    {
        // A client leaves the proxy if the member is ever unavailable, for example because its disk is slow.
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            cluster.UseLongElectionTimeouts()
        );
        var member = cluster.GetMemberClient(1);
        await ForEachAsync(async driver =>
        {
            var register = $"sequences/{driver.Name}.inv";
            await member.CallAsync(HttpMethod.Put, $"{register}?format=R{{id}}");
            await DropAsync("id NAME", "id NAME", "2", $"sequences/{driver.Name}", "\"lastId\":2");
            await DropAsync("id NAME a", "id NAME b", "4", $"sequences/{driver.Name}", "\"lastId\":4");
            await DropAsync("publish NAME 01", "publish NAME 02", "2", $"topics/{driver.Name}", "\"lastOffset\":2");
            await DropAsync(
                "number NAME.inv 2026-12-30 order",
                "number NAME.inv 2026-12-31 order",
                "R2 2 2026-12-31",
                register,
                "R2"
            );
            await DropAsync(
                "void NAME.inv R1 first",
                "void NAME.inv R2 second",
                "ok",
                $"{register}/register",
                "second"
            );

            // The first command opens the connection and the session, so that the dropped response is that of a write.
            async Task DropAsync(string first, string second, string expected, string path, string effect)
            {
                Task result;
                await using (var proxy = new ResponseDroppingProxy(member.ApiPort))
                {
                    await driver.ConnectAsync(proxy.ListenAddress, stallTimeout: 30);
                    await driver.RunAsync(first);
                    var dropped = proxy.DropResponsesAsync();
                    result = driver.ExpectAsync(second, expected);
                    await dropped;
                    await member.WaitForAsync(path, json =>
                        json.ToJsonString().Contains(effect, StringComparison.Ordinal)
                    );
                }

                await result;
            }
        });
    }

    [Fact]
    public async Task Ended_session_is_replaced()
    {
        await using var cluster = await StartAndConnectAsync();
        await ExpectAsync("id NAME", "1");

        // The IDs of sessions and leases are log positions.
        var member = cluster.GetMemberClient(1);
        var position = (int)(await member.CallAsync(HttpMethod.Post, "leases?ttl=1s"))!["id"]!;
        var problems = await Task.WhenAll(
            Enumerable.Range(1, position).Select(id => member.CallAsync(HttpMethod.Delete, $"sessions/{id}"))
        );

        Assert.True(problems.Any(problem => problem is null), "No session was deleted.");
        await ExpectAsync("id NAME", "2");
    }

    [Fact]
    [Kind(TestKind.Exclusive)]
    public async Task Outcome_is_unknown_only_if_a_member_may_have_accepted_the_write()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(2);
        var member = cluster.GetMemberClient(1);
        await using var proxy = new ResponseDroppingProxy(member.ApiPort);
        await ForEachAsync(driver => Eventually.TrueAsync("the client is connected through the proxy", async () =>
            {
                await driver.ConnectAsync(proxy.ListenAddress, timeout: 3, stallTimeout: 30);
                return await driver.RunAsync("id NAME a") == "1";
            }));

        await Task.WhenAll(proxy.DropResponsesAsync(), ExpectAsync("id NAME b", "outcome-unknown"));
        await ForEachAsync(driver => member.WaitForIdAsync(driver.Name, 2));
        await ForEachAsync(driver => driver.ConnectAsync(member.ApiAddress));
        await ExpectAsync("id NAME b", "2");

        await cluster.KillMemberAsync(2);
        await member.WaitForAsync("cluster", json => json["leader"] is null);
        await ForEachAsync(driver => driver.ConnectAsync(member.ApiAddress, timeout: 1));
        await ExpectAsync("id NAME c", "unavailable");
    }

    [Theory]
    [Kind(TestKind.Exclusive)]
    [InlineData(Signal.Kill)]
    [InlineData(Signal.Stop)]
    public async Task IDs_and_locks_survive_the_loss_of_the_only_configured_member(Signal fault)
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        var leader = await ConnectToLeaderAsync(cluster);
        await ExpectAsync("lock NAME 10 0");
        var ttlHasPassed = WaitForExpiryAsync(cluster.GetMemberClient((leader % 3) + 1), "10s");

        // Each client keeps requesting bursts of IDs until it has completed one after the fault.
        var injection = InjectFaultAsync();
        await ForEachAsync(async driver =>
        {
            var last = 0;
            for (var isFinal = false; !isFinal; last += 200)
            {
                isFinal = injection.IsCompleted;
                await driver.ExpectAsync("ids NAME 200", $"200 {last + 1} {last + 200}");
            }

            await ttlHasPassed;
            await driver.ExpectAsync("is-held", "held");
            await driver.ExpectAsync("fenced-id NAME", $"{last + 1}");
        });
        await injection;

        async Task InjectFaultAsync()
        {
            await ForEachAsync(driver => cluster.GetMemberClient(leader).WaitForIdAsync(driver.Name, 100));
            cluster.GetMemberProcess(leader).Send(fault);
        }
    }

    [Fact]
    public async Task Waiting_consumer_leaves_a_frozen_member()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        var leader = await ConnectToLeaderAsync(cluster);
        var survivor = cluster.GetMemberClient((leader % 3) + 1);
        var messages = ExpectAsync("consume NAME 2", "1:61:test 2:62:test");
        await ForEachAsync(driver => PublishAsync(driver.Name, "a"));
        await ForEachAsync(driver =>
            survivor.WaitForAsync($"topics/{driver.Name}/consumers/worker", json => (long?)json["nextOffset"] == 2)
        );

        cluster.GetMemberProcess(leader).Send(Signal.Stop);
        await ForEachAsync(driver => PublishAsync(driver.Name, "b"));

        await messages;

        Task PublishAsync(string topic, string data) => Eventually.TrueAsync("the message is published", async () =>
            {
                using var body = new StringContent(
                    $$"""{ "messages": [{ "data": "{{data}}", "headers": { "from": "test" } }] }""",
                    System.Text.Encoding.UTF8,
                    "application/json"
                );
                return await survivor.TrySendAsync(
                    HttpMethod.Post,
                    $"v1/topics/{topic}/publish",
                    body,
                    ("Idempotency-Key", data)
                )
                    is { ErrorCode: null };
            });
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Lock_passes_from_one_language_to_the_next()
    {
        await using var cluster = await StartAndConnectAsync();
        var holder = _drivers[^1];
        await holder.ExpectAsync("lock shared 600 0");
        foreach (var waiter in _drivers)
        {
            await waiter.ExpectAsync("lock shared 600 0", "rejected lock-held");
            var acquisition = waiter.ExpectAsync("lock shared 600 100");
            await cluster.GetMemberClient(1).WaitForAsync("locks/shared", json => (int?)json["waiterCount"] == 1);

            await holder.ExpectAsync("release");

            await acquisition;
            await holder.ExpectAsync("fenced-id NAME", "rejected stale-fencing-token");
            await waiter.ExpectAsync("fenced-id NAME", "1");
            holder = waiter;
        }

        await ExpectAsync("lock shared 600 1", "rejected lock-held");
        await cluster.GetMemberClient(1).WaitForAsync("locks/shared", json => (int?)json["waiterCount"] == 0);
    }

    [Fact]
    public async Task Holder_learns_of_the_loss_after_a_pause_and_during_an_outage()
    {
        await using var cluster = await StartAndConnectAsync();
        await ForEachAsync(async driver =>
        {
            await driver.ExpectAsync("lock NAME 2 100");
            driver.Process.Send(Signal.Stop);
            await cluster
                .GetMemberClient(1)
                .WaitForAsync($"locks/{driver.Name}", json => (int?)json["holderCount"] == 0);
            var firstResult = driver.ExpectAsync("is-held", "lost");
            driver.Process.Send(Signal.Continue);
            await firstResult;
        });
        await ExpectAsync("fenced-id NAME", "rejected stale-fencing-token");
        await ExpectAsync("release");

        await ExpectAsync("lock NAME 2 100");
        cluster.GetMemberProcess(1).Send(Signal.Stop);
        await ExpectAsync("wait-lost");
        await ExpectAsync("is-held", "lost");
    }

    [Fact]
    public async Task Client_uses_neither_a_restored_cluster_nor_another_one()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var member = cluster.GetMemberClient(1);
        await ForEachAsync(driver => driver.ConnectAsync(member.ApiAddress));
        await ExpectAsync("id NAME", "1");
        await cluster.RunOrdoAndGetOutputAsync("backup", "backup.ordo");
        await ExpectAsync("id NAME", "2");

        await cluster.ReplaceWithBackupAsync("backup.ordo");
        await ExpectAsync("register NAME", "rejected cluster-mismatch");
        await ExpectAsync("id NAME", "rejected cluster-mismatch");
        await ExpectAsync("lock NAME 10 0", "rejected cluster-mismatch");

        await ForEachAsync(driver => driver.ConnectAsync(member.ApiAddress));
        await ExpectAsync("id NAME", "rejected sequence-suspended");
        (await member.ResumeAsync([.. _drivers.Select(driver => $"{driver.Name},2")])).AssertSuccess();
        await ExpectAsync("id NAME", "3");

        // A new client waits only briefly for its other endpoints, so a busy machine can need several attempts.
        await using var other = await OrdoServeCluster.StartAsync(1);
        await ForEachAsync(driver => Eventually.TrueAsync($"{driver.Name} notices the second cluster", async () =>
            {
                await driver.ConnectAsync($"{member.ApiAddress},{other.GetMemberClient(1).ApiAddress}");
                return await driver.RunAsync("id NAME") == "rejected cluster-mismatch";
            }));
    }

    [Fact]
    public async Task Client_verifies_the_member_and_authenticates_with_a_token_or_a_certificate()
    {
        await using var member = new SecuredMember();
        var withToken = await member.StartAsync();
        var ca = member.Folder["ca.pem"];

        await ForEachAsync(driver => driver.ConnectAsync(withToken, files: ca));
        await ExpectAsync("id NAME", "1");
        await ForEachAsync(driver =>
            driver.ConnectAsync(member.Url, files: $"{ca} {member.Folder["shop.pem"]} {member.Folder["shop.key"]}")
        );
        await ExpectAsync("id NAME", "2");
        await ForEachAsync(driver => driver.ConnectAsync(member.Url, files: ca));
        await ExpectAsync("id NAME", "rejected unauthenticated");

        await ExpectTlsErrorAsync(withToken, files: "", "certificate");
        await member.RunOrdoAsync("certs", "create", "--out", "other");
        await ExpectTlsErrorAsync(withToken, member.Folder["other/ca.pem"], "certificate");
        await ExpectTlsErrorAsync(
            withToken.Replace("https:", "http:", StringComparison.Ordinal),
            files: "",
            "https://"
        );

        // On a busy machine, an attempt can time out before it sees the actual error.
        Task ExpectTlsErrorAsync(string connectionString, string files, string advice) =>
            ForEachAsync(async driver =>
            {
                await driver.ConnectAsync(connectionString, timeout: 1, files: files);
                var earlierCount = driver.Process.ErrorLines.Count;
                await Eventually.TrueAsync($"the error of {driver.Name} mentions {advice}", async () =>
                {
                    await driver.ExpectAsync("id NAME", "unavailable");
                    return driver
                        .Process.ErrorLines.Skip(earlierCount)
                        .Any(line => line.Contains(advice, StringComparison.Ordinal));
                });
            });
    }

    /// <summary>Waits until a lease that nobody renews has expired.</summary>
    private static async Task WaitForExpiryAsync(MemberHttpClient member, string ttl)
    {
        var lease = await member.CallAsync(HttpMethod.Post, $"leases?ttl={ttl}");
        await member.WaitForAsync($"leases/{lease!["id"]}", json => (string?)json["code"] == "lease-not-found");
    }

    private async Task<OrdoServeCluster> StartAndConnectAsync()
    {
        var cluster = await OrdoServeCluster.StartAsync(1);
        await ConnectToLeaderAsync(cluster);
        return cluster;
    }

    private async Task<int> ConnectToLeaderAsync(OrdoServeCluster cluster)
    {
        var leader = await cluster.WaitForLeaderIdAsync();
        await ForEachAsync(driver => driver.ConnectAsync(cluster.GetMemberClient(leader).ApiAddress));
        return leader;
    }

    private Task ForEachAsync(Func<ClientDriver, Task> step) => Task.WhenAll(_drivers.Select(step));

    private Task ExpectAsync(string command, string expected = "ok") =>
        ForEachAsync(driver => driver.ExpectAsync(command, expected));
}

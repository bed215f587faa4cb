namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>Runs the Windows build under Wine, which can test neither TLS nor durability.</summary>
[Part(TestPart.Deployment)]
[Kind(TestKind.Exclusive)]
public sealed class WindowsTests(WineFixture wine) : IClassFixture<WineFixture>, IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _basePort = MemberPorts.AllocateBasePort(3);

    public async ValueTask InitializeAsync() => await wine.PrepareAsync();

    public ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Cluster_issues_numbers_through_snapshots_a_crash_and_a_restore()
    {
        const string NextWithKey = "ordo next invoices --date 2026-12-31 --key order";
        await using (await StartClusterAsync("--data 'données 1'"))
        {
            await RunAsync("ordo context create local --server $ORDO_SERVER; ordo context use local");
            await RunAsync("ordo seq create invoices --format 'R-{id}'");
            Assert.Equal(["R-1"], await RunAsync(NextWithKey));
            Assert.Equal(["R-2"], await RunAsync("ordo next invoices --date 2026-12-31"));
            await RunAsync("ordo seq void invoices R-2 --reason jam; ordo seq register invoices --csv");

            // The backup saves a snapshot, which moves the numbers and the message to RocksDB.
            await RunAsync("ordo topic publish news hello");
            await RunAsync("ordo backup ordo.backup; ordo backup ordo.backup --verify");

            // This fills several log segments, so members replace snapshots and reuse segments.
            await RunAsync("ordo topic create large --max-messages 1");
            await RunAsync("head -c 45000000 /dev/urandom | base64 -w 500000 | ordo topic publish large");
            Assert.Contains("3 of 3", (await RunAsync("ordo cluster health"))[0], StringComparison.Ordinal);
        }

        await using (await StartClusterAsync("--data 'données 1'"))
        {
            Assert.NotEmpty(Directory.GetFiles(_folder["données 1"], "*.sst", SearchOption.AllDirectories));
            Assert.Equal(["R-1"], await RunAsync(NextWithKey));
            Assert.Equal(["1\thello"], await RunAsync("ordo topic read news"));
            Assert.Equal(["R-3"], await RunAsync("ordo next invoices --date 2026-12-31"));
        }

        await RunAsync($"ordo restore ordo.backup --data restored --members 1 --base-port {_basePort}");
        await using (await StartClusterAsync("--data restored"))
        {
            await RunAsync("echo invoices,R-3 | ordo seq resume --used - --all --yes");
            Assert.Equal(["R-1"], await RunAsync(NextWithKey));
            Assert.Equal(["1\thello"], await RunAsync("ordo topic read news"));
            Assert.Equal(["R-4"], await RunAsync("ordo next invoices --date 2026-12-31"));
        }
    }

    [Fact]
    public async Task Redirected_output_is_UTF_8_and_a_closed_pipe_loses_no_message()
    {
        await using var cluster = await StartClusterAsync("--members 1");
        await RunAsync("ordo topic publish news 'café 東京'; echo 'naïve' | ordo topic publish news");

        await RunAsync("ordo consumer create news mailer");
        var closed = await RunAsync(
            "(ordo consumer fetch news mailer --ack 2>&3 || echo exit $? >&3) 3> status | true; cat status"
        );

        Assert.Equal(["café 東京", "naïve"], await RunAsync("ordo consumer fetch news mailer --json | jq -r .data"));
        Assert.Equal(["exit 2"], closed.TakeLast(1));
        await RunAsync("ordo node get /東京 2>&1 | grep 東京");
        await RunAsync("ordo backup - | cat > piped.backup; ordo backup verify piped.backup");
    }

    [Fact]
    public async Task Lock_finds_a_batch_file_only_on_the_PATH_and_lets_no_argument_become_a_command()
    {
        await using var cluster = await StartClusterAsync("--members 1");
        Directory.CreateDirectory(_folder["my tools"]);
        File.WriteAllText(_folder["my tools/job.cmd"], "@echo %1 %ORDO_FENCE%\r\n");
        File.WriteAllText(_folder["job.cmd"], "@echo wrong\r\n");
        const string SetPath = "export WINEPATH=\"Z:$PWD/my tools\"";

        Assert.StartsWith(
            "first nightly=",
            (await RunAsync($"{SetPath}; ordo lock nightly -- job first"))[0],
            StringComparison.Ordinal
        );
        Assert.Equal(["2"], await RunAsync($"{SetPath}; ordo lock nightly -- job 'a&ver' || echo $?"));
        Assert.Equal(["127"], await RunAsync("ordo lock nightly -- job || echo $?"));
        Assert.Equal(["7"], await RunAsync("ordo lock nightly -- cmd /c exit 7 || echo $?"));
    }

    [Fact]
    public async Task Storage_passes_its_tests_on_real_files() =>
        await RunAsync("core_tests --filter-class '*PosixDiskTests'");

    [Fact]
    public async Task Demo_survives_the_kill_of_its_leader_process() => await RunAsync("ordo demo");

    [Fact]
    public async Task Embedded_member_continues_after_a_restart()
    {
        const string Worker = "worker --Count 2 --Interval 00:00:00.01";
        var tickets = await RunAsync($"{Worker} --ordo-init > init.log; ({Worker}; {Worker}) | grep ^ticket");
        Assert.Equal(["ticket 1", "ticket 2", "ticket 3", "ticket 4"], tickets);
    }

    private async Task<TestChildProcess> StartClusterAsync(string options)
    {
        await Eventually.TrueAsync("the ports are free", () => MemberPorts.AreFree(_basePort, 3));
        var cluster = wine.Start(_folder.Path, $"exec wine \"$ORDO\" up --base-port {_basePort} {options}");
        await cluster.WaitForOutputLineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
        return cluster;
    }

    private async Task<IReadOnlyList<string>> RunAsync(string script) =>
        (await wine.RunAsync(_folder.Path, $"export ORDO_SERVER=127.0.0.1:{_basePort + 10}\n{script}")).AssertSuccess();
}

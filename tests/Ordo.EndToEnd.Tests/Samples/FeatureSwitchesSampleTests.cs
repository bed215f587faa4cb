namespace Ordo.Samples.Tests;

/// <summary>
/// Tests that a feature switch is replicated across three instances of the sample and survives their crashes.
/// </summary>
public sealed class FeatureSwitchesSampleTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _basePort = TestPortAllocator.AllocateTcpRange(7);

    private int ApiPort => _basePort + 6;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Switch_is_replicated_and_survives_a_kill_and_a_full_restart()
    {
        var programs = Enumerable.Range(1, 3).Select(StartSampleApp).ToArray();
        (
            await TestChildProcess.RunOrdoAsync(_folder.Path, "cluster", "init", "--server", $"127.0.0.1:{ApiPort}")
        ).AssertSuccess();
        var clients = await WaitForStartAndCreateClientsAsync(programs);
        Assert.Equal("false", await SetFeatureSwitchAsync(clients[0], "dark-mode", on: true));
        await WaitForFeatureSwitchValueAsync(clients, "true");

        await programs[0].KillAsync();
        // The response contains the previous value of the switch.
        Assert.Equal("true", await SetFeatureSwitchAsync(clients[1], "dark-mode", on: true));
        Assert.Equal("true", await SetFeatureSwitchAsync(clients[2], "dark-mode", on: false));
        await Task.WhenAll(programs[1..].Select(program => program.KillAsync()));

        var restarted = Enumerable.Range(1, 3).Select(StartSampleApp).ToArray();
        clients = await WaitForStartAndCreateClientsAsync(restarted);
        await WaitForFeatureSwitchValueAsync(clients, "false");
        Assert.Equal("false", await SetFeatureSwitchAsync(clients[0], "dark-mode", on: true));
        foreach (var program in programs.Concat(restarted))
        {
            await program.DisposeAsync();
        }
    }

    public void Dispose() => _folder.Dispose();

    private SampleAppProcess StartSampleApp(int member) =>
        SampleAppProcess.Start(
            "Switches",
            _folder[$"{member}"],
            [
                $"--Ordo:member={member}",
                $"--Ordo:cluster:members:0:apiPort={ApiPort}",
                "--environment=Production",
                "--urls",
                $"http://127.0.0.1:{_basePort + 2 + member}",
                .. Enumerable
                    .Range(0, 3)
                    .SelectMany(index =>
                        new[]
                        {
                            $"--Ordo:cluster:members:{index}:id={index + 1}",
                            $"--Ordo:cluster:members:{index}:address=127.0.0.1",
                            $"--Ordo:cluster:members:{index}:peerPort={_basePort + index}",
                        }
                    ),
            ]
        );

    private async Task<HttpClient[]> WaitForStartAndCreateClientsAsync(SampleAppProcess[] programs)
    {
        await Task.WhenAll(programs.Select(program => program.WaitForOutputLineAsync("Application started")));
        return
        [
            .. Enumerable
                .Range(_basePort + 3, 3)
                .Select(port => new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") }),
        ];
    }

    private static async Task<string> SetFeatureSwitchAsync(HttpClient http, string name, bool on)
    {
        using var response = await http.PutAsync(
            new Uri($"/switches/{name}?on={on}", UriKind.Relative),
            content: null,
            TestCancellationToken
        );
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(TestCancellationToken);
    }

    private static Task WaitForFeatureSwitchValueAsync(HttpClient[] clients, string value) =>
        Eventually.TrueAsync($"every program has {value}", async () =>
        {
            var values = await Task.WhenAll(
                clients.Select(http =>
                    http.GetStringAsync(new Uri("/switches/dark-mode", UriKind.Relative), TestCancellationToken)
                )
            );
            return values.All(actual => actual == value);
        });
}

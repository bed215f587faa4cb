namespace Ordo.Samples.Tests;

/// <summary>
/// Three web programs with the same switches: a change at one is seen at all, and survives whatever becomes of them.
/// </summary>
public sealed class SwitchesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _ports = FreePorts.Range(6);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_switch_is_the_same_everywhere_also_after_a_kill_and_a_restart_of_all()
    {
        var programs = Enumerable.Range(1, 3).Select(Start).ToArray();
        var webs = await WebsAsync(programs);
        Assert.Equal("false", await SwitchAsync(webs[0], "dark-mode", on: true));
        await SeenAsync(webs, "true");

        await programs[0].KillAsync();
        Assert.Equal("true", await SwitchAsync(webs[1], "dark-mode", on: true)); // What it was before, as every program knows it.
        Assert.Equal("true", await SwitchAsync(webs[2], "dark-mode", on: false));
        await Task.WhenAll(programs[1..].Select(program => program.KillAsync()));

        var again = Enumerable.Range(1, 3).Select(Start).ToArray();
        webs = await WebsAsync(again);
        await SeenAsync(webs, "false");
        Assert.Equal("false", await SwitchAsync(webs[0], "dark-mode", on: true));
        foreach (var program in programs.Concat(again))
        {
            await program.DisposeAsync();
        }
    }

    public void Dispose() => _folder.Dispose();

    private RunningSample Start(int member) =>
        RunningSample.Start(
            "Switches",
            _folder[$"{member}"],
            [
                $"--Ordo:member={member}",
                "--urls",
                $"http://127.0.0.1:{_ports + 2 + member}",
                .. Enumerable
                    .Range(0, 3)
                    .SelectMany(place =>
                        new[]
                        {
                            $"--Ordo:cluster:members:{place}:id={place + 1}",
                            $"--Ordo:cluster:members:{place}:address=127.0.0.1",
                            $"--Ordo:cluster:members:{place}:peerPort={_ports + place}",
                        }
                    ),
            ]
        );

    private async Task<HttpClient[]> WebsAsync(RunningSample[] programs)
    {
        await Task.WhenAll(programs.Select(program => program.LineAsync("Application started")));
        return
        [
            .. Enumerable
                .Range(_ports + 3, 3)
                .Select(port => new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") }),
        ];
    }

    private static async Task<string> SwitchAsync(HttpClient web, string name, bool on)
    {
        using var answer = await web.PutAsync(
            new Uri($"/switches/{name}?on={on}", UriKind.Relative),
            content: null,
            Cancellation
        );
        return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Cancellation);
    }

    private static Task SeenAsync(HttpClient[] webs, string value) =>
        Until.TrueAsync($"every program has {value}", async () =>
        {
            var seen = await Task.WhenAll(
                webs.Select(web => web.GetStringAsync(new Uri("/switches/dark-mode", UriKind.Relative), Cancellation))
            );
            return seen.All(each => each == value);
        });
}

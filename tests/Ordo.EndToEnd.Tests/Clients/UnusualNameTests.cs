using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Clients;

/// <summary>Uses names that mean something else in a URL or on a command line through every interface.</summary>
[Part(TestPart.Variants)]
public sealed class UnusualNameTests(ClientPackages packages)
{
    private static readonly string[] Names = [".", "..", "-x", "--help", "list", "next", "a:b.json", new('n', 200)];

    private static readonly string[] NodeNames =
    [
        "%",
        "%2F",
        "%2E%2E",
        "a?b=c#d",
        " a + b ",
        ".. ",
        "a\\b",
        "-x",
        "?",
        "h",
        "commit",
        "Zoë 日本",
        new('日', 1365),
    ];

    [Fact]
    public async Task Every_valid_name_means_the_same_in_every_interface()
    {
        await packages.InstallAsync();
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var member = cluster.GetMemberClient(1);
        await using var dotnet = Start(Repository.GetExecutablePath("Ordo.ClientDriver", "Ordo.ClientDriver"));
        await using var python = Start(packages.PythonPath, ClientPackages.GetPythonProgram("driver"), "sync");
        await using var node = Start("node", packages.GetNodeProgram("driver"));
        ClientDriver[] drivers = [new("dotnet", dotnet), new("python", python), new("typescript", node)];
        await Task.WhenAll(drivers.Select(driver => driver.ConnectAsync(member.ApiAddress)));

        foreach (var name in Names)
        {
            // The name is that of a sequence, an idempotency key, a topic, a consumer and a lock.
            var segment = name is "." or ".." ? $"{name}%20" : name;
            await member.CallAsync(HttpMethod.Post, $"sequences/{segment}/next?idempotencyKey={name}");
            var issued = await member.CallAsync(HttpMethod.Get, $"sequences/{segment}/keys/{segment}");
            Assert.Equal(1, (long?)issued!["first"]);
            foreach (var (index, driver) in drivers.Index())
            {
                await driver.ExpectAsync($"id {name} {name}", "1");
                await driver.ExpectAsync($"id {name}", $"{index + 2}");
                await driver.ExpectAsync($"publish {name} 00", $"{index + 1}");
                await driver.ExpectAsync($"watch {name} 1", "1:00:Zoë");
                await driver.ExpectAsync($"lock {name} 60 60");
                await driver.ExpectAsync("release");
            }

            await member.CallAsync(HttpMethod.Put, $"topics/{segment}/consumers/{segment}");
            Assert.Equal(["5"], await cluster.RunOrdoAndGetOutputAsync("next", "--", name));
            Assert.Equal(name, await GetNameAsync("consumer", "get", "--json", "--", name, name));
            string[] lockName = name.StartsWith('-') ? ["--", name] : [name, "--"];
            Assert.Equal(["held"], await cluster.RunOrdoAndGetOutputAsync(["lock", .. lockName, "echo", "held"]));
            string[] lastArgument = name.StartsWith('-') ? ["--", name] : [name];
            Assert.Equal(name, await GetNameAsync(["lock", "get", "--json", .. lastArgument]));
        }

        foreach (var name in NodeNames)
        {
            var created = await member.CallAsync(HttpMethod.Put, $"nodes/{Uri.EscapeDataString(name)}");
            Assert.Equal($"/{name}", (string?)created!["path"]);
            Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync("node", "update", $"/{name}", "data"));
        }

        static TestChildProcess Start(string program, params string[] arguments) =>
            TestChildProcess.Start(Path.GetTempPath(), program, arguments);

        async Task<string?> GetNameAsync(params string[] arguments) =>
            (string?)JsonNode.Parse(string.Concat(await cluster.RunOrdoAndGetOutputAsync(arguments)))!["name"];
    }
}

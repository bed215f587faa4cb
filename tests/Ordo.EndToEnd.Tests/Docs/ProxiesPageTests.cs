using System.Net;
using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>Runs the configurations of docs/PROXIES.md, changing only addresses and file names.</summary>
public sealed class ProxiesPageTests
{
    [Theory]
    [InlineData("nginx")]
    [InlineData("haproxy")]
    public async Task The_client_library_and_HTTP_clients_work_through_the_documented_proxy(string proxy)
    {
        var program = $"/usr/sbin/{proxy}";
        Prerequisite.Require(File.Exists(program), $"the package {proxy}");
        Prerequisite.RequirePrograms("curl");
        await using var cluster = await UpCluster.StartAsync();
        await cluster.PrintedAsync("certs", "dev", "--out", "certs", "--host", "localhost");
        var certificates = Path.Combine(cluster.Folder, "certs");
        File.Copy(Path.Combine(certificates, "member.pem"), Path.Combine(certificates, "proxy.pem"));
        File.Copy(Path.Combine(certificates, "member.key"), Path.Combine(certificates, "proxy.pem.key"));
        var port = FreePorts.Tcp();
        var configuration = Path.Combine(cluster.Folder, "proxy.conf");
        File.WriteAllText(configuration, Localize(ConfigurationOf(proxy), cluster, port, certificates));
        string[] arguments = proxy == "nginx" ? ["-p", cluster.Folder, "-e", "stderr", "-c"] : ["-db", "-f"];
        await using var running = RunningProgram.Start(cluster.Folder, program, [.. arguments, configuration]);

        var url = $"https://localhost:{port}";
        var environment = new Dictionary<string, string>
        {
            ["ORDO_SERVER"] = url,
            ["SSL_CERT_FILE"] = Path.Combine(certificates, "authority.pem"),
            ["CURL_CA_BUNDLE"] = Path.Combine(certificates, "authority.pem"),
        };
        await Until.TrueAsync(
            () => $"{proxy} forwards requests. It reported: {string.Join('\n', running.Errors)}",
            async () => (await CurlAsync($"{url}/health/ready")).ExitCode == 0
        );

        // The command "client" keeps one stream of the client library open for all of its requests.
        const int requests = 50;
        var ids = (await OrdoAsync(string.Concat(Enumerable.Repeat("get\n", requests)), "client")).Succeeded();
        Assert.Contains(ids, line => line.EndsWith($"Received id: {requests}", StringComparison.Ordinal));

        // The benchmark sends concurrent requests and checks every ID.
        (await OrdoAsync("", "bench", "next", "--server", url, "--callers", "8", "--seconds", "1")).Succeeded();

        foreach (var version in new[] { "--http1.1", "--http2" })
        {
            (await CurlAsync(version, "-X", "POST", $"{url}/v1/sequences/a/next")).Succeeded();
            (await CurlAsync(version, "-d", "", "-H", $"Origin: {url}", $"{url}/v1/sequences/a/next")).Succeeded();
            var foreign = await CurlAsync(version, "-d", "", "-H", "Origin: null", $"{url}/v1/sequences/a/next");
            Assert.Contains(
                $"{(int)HttpStatusCode.Forbidden}",
                string.Concat(foreign.Errors),
                StringComparison.Ordinal
            );
        }

        // A buffering proxy would hold the event back.
        (await OrdoAsync("", "topic", "publish", "news", "first")).Succeeded();
        await using var follower = RunningProgram.Start(
            cluster.Folder,
            Repository.Ordo,
            ["topic", "read", "news", "--from", "1", "--follow"],
            environment
        );
        await follower.LineAsync(line => line.Contains("first", StringComparison.Ordinal));
        (await OrdoAsync("", "topic", "publish", "news", "second")).Succeeded();
        await follower.LineAsync(line => line.Contains("second", StringComparison.Ordinal));

        if (proxy == "nginx")
        {
            (await CurlAsync($"{url}/ordo/status.js")).Succeeded();
        }

        Task<Finished> OrdoAsync(string input, params string[] words) =>
            RunningProgram.RunAsync(cluster.Folder, Repository.Ordo, words, environment, input);

        Task<Finished> CurlAsync(params string[] words) =>
            RunningProgram.RunAsync(cluster.Folder, "curl", ["-fsS", "--noproxy", "*", .. words], environment);
    }

    private static string ConfigurationOf(string proxy)
    {
        var page = File.ReadAllText(Repository.PathOf("docs/PROXIES.md"));
        var blocks = page.Split($"```{proxy}\n").Skip(1).Select(rest => rest.Split("```")[0]).ToList();
        if (proxy == "haproxy")
        {
            return blocks[0];
        }

        // The second block is a location, which goes before the closing brace of the server.
        return $$"""
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
                access_log off;
                client_body_temp_path temp;
                proxy_temp_path temp;
                fastcgi_temp_path temp;
                uwsgi_temp_path temp;
                scgi_temp_path temp;
                {{blocks[0].Insert(blocks[0].LastIndexOf('}'), blocks[1])}}
            }
            """;
    }

    private static string Localize(string configuration, UpCluster cluster, int port, string certificates)
    {
        foreach (var member in cluster.Members)
        {
            configuration = configuration.Replace($"10.0.0.{member.Id}:7410", member.Address, StringComparison.Ordinal);
        }

        return configuration
            .Replace("listen 443", $"listen 127.0.0.1:{port}", StringComparison.Ordinal)
            .Replace("bind :443", $"bind 127.0.0.1:{port}", StringComparison.Ordinal)
            .Replace("/etc/ordo", certificates, StringComparison.Ordinal);
    }
}

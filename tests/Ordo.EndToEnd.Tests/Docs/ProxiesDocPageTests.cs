using System.Net;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>
/// Runs the proxy configurations from the page <c>docs/guides/proxies.md</c>, changing only addresses and file names.
/// </summary>
[Part(TestPart.ThirdParty)]
public sealed class ProxiesDocPageTests
{
    [Theory]
    [InlineData("nginx")]
    [InlineData("haproxy")]
    public async Task Client_library_and_HTTP_clients_work_through_the_documented_proxy(string proxy)
    {
        var program = $"/usr/sbin/{proxy}";
        Prerequisite.Require(File.Exists(program), $"the package {proxy}");
        Prerequisite.RequirePrograms("curl");
        await using var cluster = await OrdoUpCluster.StartAsync();
        await cluster.RunOrdoAndGetOutputAsync("certs", "create", "--out", "certs", "--host", "localhost");
        var certificates = Path.Combine(cluster.WorkingDirectory, "certs");
        File.Copy(Path.Combine(certificates, "member.pem"), Path.Combine(certificates, "proxy.pem"));
        File.Copy(Path.Combine(certificates, "member.key"), Path.Combine(certificates, "proxy.pem.key"));
        var port = TestPortAllocator.AllocateTcp();
        var configuration = Path.Combine(cluster.WorkingDirectory, "proxy.conf");
        File.WriteAllText(
            configuration,
            SubstituteLocalAddresses(ReadDocumentedConfiguration(proxy), cluster, port, certificates)
        );
        string[] arguments = proxy == "nginx" ? ["-p", cluster.WorkingDirectory, "-e", "stderr", "-c"] : ["-db", "-f"];
        await using var proxyProcess = TestChildProcess.Start(
            cluster.WorkingDirectory,
            program,
            [.. arguments, configuration]
        );

        var url = $"https://localhost:{port}";
        var environment = new Dictionary<string, string>
        {
            ["ORDO_SERVER"] = url,
            ["SSL_CERT_FILE"] = Path.Combine(certificates, "ca.pem"),
            ["CURL_CA_BUNDLE"] = Path.Combine(certificates, "ca.pem"),
        };
        await Eventually.TrueAsync(
            () => $"{proxy} forwards requests. It reported: {string.Join('\n', proxyProcess.ErrorLines)}",
            async () => (await RunCurlAsync($"{url}/health/ready")).ExitCode == 0
        );

        // With a key, each line is one request. All use the same gRPC stream, which the proxy must keep open.
        const int requests = 50;
        var lines = string.Concat(Enumerable.Repeat("text\n", requests));
        var offsets = (await RunOrdoAsync(lines, "topic", "publish", "lines", "--key", "line")).AssertSuccess();
        Assert.Equal($"{requests}", offsets[^1]);

        // The benchmark sends concurrent requests and checks every ID.
        string[] shortRun = ["--callers", "8", "--duration", "1s", "--warm-up", "0.1", "--rounds", "1"];
        (await RunOrdoAsync("", ["bench", "next", "--server", url, .. shortRun])).AssertSuccess();

        foreach (var version in new[] { "--http1.1", "--http2" })
        {
            (await RunCurlAsync(version, "-X", "POST", $"{url}/v1/sequences/a/next")).AssertSuccess();
            (
                await RunCurlAsync(version, "-d", "", "-H", $"Origin: {url}", $"{url}/v1/sequences/a/next")
            ).AssertSuccess();
            var crossOriginResult = await RunCurlAsync(
                version,
                "-d",
                "",
                "-H",
                "Origin: null",
                $"{url}/v1/sequences/a/next"
            );
            Assert.Contains(
                $"{(int)HttpStatusCode.Forbidden}",
                string.Concat(crossOriginResult.ErrorLines),
                StringComparison.Ordinal
            );
        }

        // Check that a streamed event reaches the client while the response is still open. This fails if the proxy
        // buffers responses.
        (await RunOrdoAsync("", "topic", "publish", "news", "first")).AssertSuccess();
        await using var follower = TestChildProcess.Start(
            cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            ["topic", "watch", "news", "--offset", "1"],
            environment
        );
        await follower.WaitForOutputLineAsync(line => line.Contains("first", StringComparison.Ordinal));
        (await RunOrdoAsync("", "topic", "publish", "news", "second")).AssertSuccess();
        await follower.WaitForOutputLineAsync(line => line.Contains("second", StringComparison.Ordinal));

        if (proxy == "nginx")
        {
            (await RunCurlAsync($"{url}/ordo/console/app.js")).AssertSuccess();
        }

        Task<ProcessResult> RunOrdoAsync(string input, params string[] arguments) =>
            TestChildProcess.RunAsync(
                cluster.WorkingDirectory,
                Repository.OrdoExecutablePath,
                arguments,
                environment,
                input
            );

        Task<ProcessResult> RunCurlAsync(params string[] arguments) =>
            TestChildProcess.RunAsync(
                cluster.WorkingDirectory,
                "curl",
                ["-fsS", "--noproxy", "*", .. arguments],
                environment
            );
    }

    private static string ReadDocumentedConfiguration(string proxy)
    {
        var page = File.ReadAllText(Repository.GetFullPath("docs/guides/proxies.md"));
        var blocks = page.Split($"```{proxy}\n").Skip(1).Select(rest => rest.Split("```")[0]).ToList();
        if (proxy == "haproxy")
        {
            return blocks[0];
        }

        // The page's second code block is an nginx location block, which must be inserted before the closing brace of
        // the server block.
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

    private static string SubstituteLocalAddresses(
        string configuration,
        OrdoUpCluster cluster,
        int port,
        string certificates
    )
    {
        foreach (var member in cluster.MemberClients)
        {
            configuration = configuration.Replace(
                $"10.0.0.{member.MemberId}:7410",
                member.ApiAddress,
                StringComparison.Ordinal
            );
        }

        return configuration
            .Replace("listen 443", $"listen 127.0.0.1:{port}", StringComparison.Ordinal)
            .Replace("bind :443", $"bind 127.0.0.1:{port}", StringComparison.Ordinal)
            .Replace("/etc/ordo", certificates, StringComparison.Ordinal);
    }
}

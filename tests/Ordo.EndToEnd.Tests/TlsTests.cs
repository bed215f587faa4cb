namespace Ordo.EndToEnd.Tests;

/// <summary>Tests CLI commands against a member that uses TLS.</summary>
public sealed class TlsTests
{
    [Fact]
    public async Task Commands_use_TLS_for_https_servers_and_require_a_trusted_certificate()
    {
        using var folder = new TemporaryFolder();
        var port = MemberPorts.AllocateBasePort(1);
        SelfSignedCertificate.GeneratePemFiles(folder.Path);
        await File.WriteAllTextAsync(
            Path.Combine(folder.Path, "ordo.json"),
            $$"""
            {
              "cluster": { "members": [ { "id": 1, "address": "127.0.0.1", "apiPort": {{port}}, "peerPort": {{port
                + 2}}, "data": "data" } ] },
              "tls": { "certificate": "certificate.pem", "key": "key.pem" }
            }
            """,
            TestContext.Current.CancellationToken
        );
        await using var member = TestChildProcess.StartOrdo(folder.Path, "serve", "--member", "1");
        var httpsUrl = $"https://127.0.0.1:{port}";
        (await RunWithTrustedCertificateAsync("cluster", "init", "--server", httpsUrl)).AssertSuccess();

        Assert.Equal(
            ["1"],
            (await RunWithTrustedCertificateAsync("next", "orders", "--server", httpsUrl)).AssertSuccess()
        );
        Assert.Contains(
            "orders",
            (await RunWithTrustedCertificateAsync("seq", "ls", "--server", httpsUrl)).AssertSuccess()[1],
            StringComparison.Ordinal
        );
        (
            await TestChildProcess.RunOrdoAsync(folder.Path, "seq", "ls", "--server", httpsUrl)
        ).AssertFailedWithOneErrorLine(ExitCodes.Unavailable, "certificate", "--ca");
        (
            await TestChildProcess.RunOrdoAsync(folder.Path, "next", "orders", "--server", httpsUrl)
        ).AssertFailedWithOneErrorLine(ExitCodes.Unavailable, "certificate", "--ca");

        (
            await TestChildProcess.RunOrdoAsync(
                folder.Path,
                "--ca",
                "certificate.pem",
                "seq",
                "ls",
                "--server",
                httpsUrl
            )
        ).AssertSuccess();

        // The option replaces the system's trust store, and the host name is still checked.
        await RunWithTrustedCertificateAsync("certs", "create");
        (
            await RunWithTrustedCertificateAsync("seq", "ls", "--server", httpsUrl, "--ca", "ordo-certs/ca.pem")
        ).AssertFailedWithOneErrorLine(ExitCodes.Unavailable, "certificate chain");
        (
            await RunWithTrustedCertificateAsync(
                "seq",
                "ls",
                "--server",
                $"https://[::ffff:127.0.0.1]:{port}",
                "--ca",
                "certificate.pem"
            )
        ).AssertFailedWithOneErrorLine(ExitCodes.Unavailable, "NameMismatch");

        (await RunWithTrustedCertificateAsync("seq", "ls", "--server", $"{port}")).AssertFailedWithOneErrorLine(
            ExitCodes.Unavailable,
            "requires TLS",
            "https://"
        );
        using var cleartext = new MemberHttpClient(1, $"127.0.0.1:{port}");
        Assert.Contains("Use https://", (await cleartext.NextIdsAsync("orders")).Body, StringComparison.Ordinal);
        Assert.Equal(
            ["2"],
            (await RunWithTrustedCertificateAsync("next", "orders", "--server", httpsUrl)).AssertSuccess()
        );

        Task<ProcessResult> RunWithTrustedCertificateAsync(params IReadOnlyList<string> arguments) =>
            TestChildProcess.RunAsync(
                folder.Path,
                Repository.OrdoExecutablePath,
                arguments,
                new Dictionary<string, string> { ["SSL_CERT_FILE"] = Path.Combine(folder.Path, "certificate.pem") }
            );
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Certificate_of_a_deleted_user_remains_invalid_after_recreating_the_user()
    {
        Prerequisite.RequirePrograms("curl");
        const string token = "a-token-of-more-than-20";
        using var folder = new TemporaryFolder();
        var port = MemberPorts.AllocateBasePort(1);
        var peerPort = port + 2;
        await File.WriteAllTextAsync(
            folder["ordo.json"],
            $$"""
            {
              "cluster": { "members": [
                { "id": 1, "address": "127.0.0.1", "apiPort": {{port}}, "peerPort": {{peerPort}}, "data": "data" }
              ] },
              "tls": {
                "certificate": "ordo-certs/member.pem",
                "key": "ordo-certs/member.key",
                "ca": "ordo-certs/ca.pem"
              },
              "access": { "adminToken": "{{token}}" }
            }
            """,
            TestContext.Current.CancellationToken
        );
        var admin = CreateEnvironment(("ORDO_TOKEN", token));
        var shop = CreateEnvironment(
            ("ORDO_CERTIFICATE", folder["ordo-certs/shop.pem"]),
            ("ORDO_CERTIFICATE_KEY", folder["ordo-certs/shop.key"])
        );
        await RunAsync(admin, "certs", "create");
        await RunAsync(admin, "certs", "create", "--user", "shop");
        await using var member = TestChildProcess.StartOrdo(folder.Path, "serve", "--member", "1");
        (await RunAsync(admin, "cluster", "init")).AssertSuccess();
        (await CreateUserAsync()).AssertSuccess();
        (await RunAsync(shop, "seq", "ls")).AssertSuccess();

        (await RunAsync(admin, "user", "delete", "shop")).AssertSuccess();
        (await RunAsync(shop, "seq", "ls")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "CN=shop",
            "does not name a user"
        );
        (await CreateUserAsync()).AssertSuccess();
        (await RunAsync(shop, "seq", "ls")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "was deleted",
            "Issue a certificate"
        );

        await RunAsync(admin, "certs", "create", "--user", "shop");
        (await RunAsync(shop, "seq", "ls")).AssertSuccess();

        await RunAsync(admin, "certs", "create", "--user", "shop", "--out", "foreign");
        var foreign = CreateEnvironment(
            ("ORDO_CERTIFICATE", "foreign/shop.pem"),
            ("ORDO_CERTIFICATE_KEY", "foreign/shop.key")
        );
        (await RunAsync(foreign, "seq", "ls")).AssertFailedWithOneErrorLine(
            ExitCodes.Unavailable,
            "not issued by the cluster's CA"
        );

        Task<ProcessResult> CreateUserAsync() => RunAsync(admin, "user", "create", "shop", "--read", "", "--no-token");

        Task<ProcessResult> RunAsync(Dictionary<string, string> environment, params IReadOnlyList<string> arguments) =>
            TestChildProcess.RunAsync(folder.Path, Repository.OrdoExecutablePath, arguments, environment);

        Dictionary<string, string> CreateEnvironment(params (string Name, string Value)[] credentials) =>
            new(credentials.ToDictionary())
            {
                ["ORDO_SERVER"] = $"https://127.0.0.1:{port}",
                ["SSL_CERT_FILE"] = folder["ordo-certs/ca.pem"],
            };
    }
}

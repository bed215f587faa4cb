using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Ordo.Client.Tests.Hosting;

public sealed class ConnectionStringTests
{
    [Theory]
    [InlineData("https://a:1,b:2", null)]
    [InlineData("Endpoints=https://a:1,b:2;Token=secret==", "secret==")]
    [InlineData(" token = secret ; ENDPOINTS = https://a:1 , b:2 ; ", "secret")]
    [InlineData("https://a:1,b:2;Token=secret", "secret")]
    public void Sets_the_endpoints_and_the_token(string connectionString, string? token)
    {
        var options = Load(serviceKey: null, $"ConnectionStrings:ordo={connectionString}");
        Assert.Equal(["https://a:1", "b:2"], options.Endpoints);
        Assert.Equal(token, options.Token);
    }

    [Fact]
    public void Keyed_client_combines_its_own_connection_string_and_section()
    {
        var options = Load(
            "eu",
            "ConnectionStrings:ordo=a:1",
            "ConnectionStrings:eu=https://b:2",
            "Ordo:eu:Token=secret"
        );
        Assert.Equal(["https://b:2"], options.Endpoints);
        Assert.Equal("secret", options.Token);
    }

    [Theory]
    [InlineData("Token=secret", "has no endpoints")]
    [InlineData("secret", "Endpoint 1 of")]
    [InlineData("Endpoints=a:1,Token=secret", "Endpoint 2 of")]
    [InlineData("http://user:secret@a:1", "Endpoint 1 of")]
    [InlineData("Endpoints=a:1;secret", "Setting 2 of")]
    [InlineData("Endpoints=a:1;Token:secret==", "Setting 2 of")]
    [InlineData("a:1;Token=secret;Token=secret", "Setting 3 of")]
    [InlineData("a:1;Token=secret", "Both ConnectionStrings:ordo and Ordo:Endpoints", "Ordo:Endpoints:0=b:2")]
    [InlineData("a:1;Token=secret", "Both ConnectionStrings:ordo and Ordo:Token", "Ordo:Token=secret")]
    [InlineData("a:1;Token=secret", "Ordo:Token would be sent without TLS")]
    [InlineData("", "must be a list", "Ordo:Endpoints=a:1,b:2")]
    public void Errors_locate_the_mistake_without_the_token(
        string connectionString,
        string error,
        params string[] others
    )
    {
        var failure = Assert.Throws<OptionsValidationException>(() =>
            Load(serviceKey: null, [$"ConnectionStrings:ordo={connectionString}", .. others])
        );
        Assert.Contains(error, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", failure.Message, StringComparison.Ordinal);
    }

    private static OrdoClientOptions Load(string? serviceKey, params string[] settings)
    {
        using var provider = new ServiceCollection()
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddCommandLine(settings).Build())
            .AddOrdoClient()
            .AddOrdoClient() // A repeated registration must not conflict with the first.
            .AddKeyedOrdoClient("eu")
            .BuildServiceProvider();
        return provider.GetRequiredService<IOptionsMonitor<OrdoClientOptions>>().Get(serviceKey);
    }
}

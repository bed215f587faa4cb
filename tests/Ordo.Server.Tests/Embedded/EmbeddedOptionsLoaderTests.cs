using Microsoft.Extensions.Configuration;
using Ordo.Server.Embedded;
using Ordo.Server.Options;

namespace Ordo.Server.Tests.Embedded;

/// <summary>Tests the defaults, validation and error messages of the <c>Ordo</c> configuration section.</summary>
public sealed class EmbeddedOptionsLoaderTests
{
    private const string ContentRoot = "/app";

    [Fact]
    public void Empty_configuration_yields_a_single_member_without_ports()
    {
        var options = LoadAndValidateOptions();
        Assert.Equal((1, "/app/ordo-data/member-1"), (options.MemberId, options.DataDirectory));
        Assert.Equal((0, 0), (options.SelfMemberEntry.ApiPort, options.SelfMemberEntry.PeerPort));
        Assert.Equal(
            new OrdoMemberOptions
            {
                MemberId = 1,
                Members = options.Members,
                DataDirectory = options.DataDirectory,
                IsEmbedded = true,
            },
            options
        );
    }

    [Fact]
    public void Loader_defaults_match_the_option_defaults()
    {
        var (loaded, defaults) = (EmbeddedOptionsLoader.Read(CreateOrdoConfigSection()), new OrdoMemberOptions());
        Assert.Equivalent(defaults, loaded, strict: true);
    }

    [Fact]
    public void Binds_every_setting_to_its_option()
    {
        var section = CreateOrdoConfigSection(
            ("data", "elsewhere"),
            ("apiPort", "8080"),
            ("listen", "*"),
            ("timeout", "00:00:03"),
            ("election:timeoutMin", "100ms"),
            ("election:timeoutMax", "200ms"),
            ("election:heartbeatInterval", "20ms"),
            ("storage:snapshotIntervalBytes", "70000"),
            ("storage:segmentBytes", "9437184"),
            ("requests:deadline", "1s"),
            ("requests:maxPending", "7"),
            ("requests:maxConnections", "11")
        );
        Assert.Equal(TimeSpan.FromSeconds(3), EmbeddedOptionsLoader.Read(section).Timeout);
        var options = EmbeddedOptionsLoader.Resolve(EmbeddedOptionsLoader.Read(section), ContentRoot);
        Assert.Equal(
            new OrdoMemberOptions
            {
                MemberId = 1,
                Members = options.Members,
                DataDirectory = "/app/elsewhere",
                ApiPort = 8080,
                Timeout = TimeSpan.FromSeconds(3),
                IsEmbedded = true,
                ListenAddress = "*",
                ElectionTimeoutMin = TimeSpan.FromMilliseconds(100),
                ElectionTimeoutMax = TimeSpan.FromMilliseconds(200),
                HeartbeatInterval = TimeSpan.FromMilliseconds(20),
                SnapshotIntervalBytes = 70_000,
                SegmentBytes = 9 * 1024 * 1024,
                RequestDeadline = TimeSpan.FromSeconds(1),
                MaxPendingRequests = 7,
                MaxConnections = 11,
            },
            options
        );
        Assert.Equal(8080, options.SelfMemberEntry.ApiPort);
    }

    [Fact]
    public void Members_get_distinct_peer_ports_and_an_API_port_only_if_configured()
    {
        var options = LoadAndValidateOptions(
            ("member", "2"),
            ("cluster", ""),
            ("cluster:members:0", ""),
            ("cluster:members:0:id", "1"),
            ("cluster:members:0:address", "a"),
            ("cluster:members:1:id", "2"),
            ("cluster:members:1:address", "b"),
            ("cluster:members:1:apiPort", "80"),
            ("cluster:members:1:data", "/var/two")
        );
        Assert.Equal(
            [
                new ClusterFileMember(1, "a", 0, 7412, Path.Combine("ordo-data", "member-1")),
                new ClusterFileMember(2, "b", 80, 7422, "/var/two"),
            ],
            options.Members
        );
        Assert.Equal("/var/two", options.DataDirectory);
    }

    [Fact]
    public void Ignores_client_settings_in_the_same_section()
    {
        Assert.Equal(
            1,
            LoadAndValidateOptions(
                ("Endpoints:0", "localhost:7410"),
                ("ClusterId", "x"),
                ("ConnectTimeout", "1"),
                ("StallTimeout", "1"),
                ("MaxBackoff", "1"),
                ("billing:Timeout", "1")
            ).MemberId
        );
    }

    [Theory]
    [InlineData("election:heartbeatInterval", "x", "Ordo:election:heartbeatInterval is 'x'; allowed: 1ms to 30s")]
    [InlineData(
        "election:heartbeatInterval",
        "200ms",
        "Ordo:election:heartbeatInterval is '200ms'; allowed: at most half of election:timeoutMin, 300ms."
    )]
    [InlineData("timeout", "10", "Ordo:timeout is '10'; allowed: 10ms to 10m (a number with a unit).")]
    [InlineData("apiPort", "70000", "Ordo:apiPort is '70000'; allowed: 0 to 65535 (0 for none).")]
    [InlineData(
        "storage:segmentBytes",
        "9437185",
        "Ordo:storage:segmentBytes is '9437185'; allowed: 9437184 to 268435456 bytes, a multiple of 8."
    )]
    [InlineData("cluster:members:0:id", "0", "Ordo:cluster:members:0:id is '0'; allowed: a number from 1 to 255.")]
    [InlineData("log:level", "Debug", "Ordo:log:level is not a setting. The configuration reference lists")]
    [InlineData("datta", "x", "Ordo:datta is not a setting. Did you mean Ordo:data?")]
    public void Invalid_value_is_reported_with_its_key_and_the_allowed_values(string key, string value, string expected)
    {
        var exception = Assert.Throws<ConfigurationException>(() => LoadAndValidateOptions((key, value)));
        Assert.StartsWith(expected, exception.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', exception.Message);
    }

    [Fact]
    public void Options_set_in_code_are_validated_by_the_same_rules()
    {
        Assert.Equal(
            "Ordo:requests:maxPending is '0'; allowed: 1 to 65536.",
            GetValidationError(new OrdoMemberOptions { MaxPendingRequests = 0 })
        );
        Assert.Equal(
            "Ordo:timeout is '0s'; allowed: 10ms to 10m (a number with a unit).",
            GetValidationError(new OrdoMemberOptions { Timeout = TimeSpan.Zero })
        );
        Assert.Equal(
            "Ordo:member is not set; allowed: one of 1, 2.",
            GetValidationError(new OrdoMemberOptions { Members = CreateTwoMembers() })
        );
        Assert.Equal(
            "Ordo:member is '3'; allowed: one of 1, 2.",
            GetValidationError(new OrdoMemberOptions { Members = CreateTwoMembers(), MemberId = 3 })
        );
        Assert.Equal(
            "Ordo:cluster:members:1:peerPort is '0'; allowed: a port from 1 to 65535.",
            GetValidationError(
                new OrdoMemberOptions
                {
                    Members = [CreateTwoMembers()[0], CreateTwoMembers()[1] with { PeerPort = 0 }],
                    MemberId = 1,
                }
            )
        );
        Assert.Equal(
            2,
            EmbeddedOptionsLoader.Resolve(new OrdoMemberOptions { MemberId = 2 }, ContentRoot).SelfMemberEntry.Id
        );

        static List<ClusterFileMember> CreateTwoMembers() =>
            [new ClusterFileMember(1, "a", 0, 1, "d"), new ClusterFileMember(2, "b", 0, 1, "d")];

        static string GetValidationError(OrdoMemberOptions options) =>
            Assert.Throws<ConfigurationException>(() => EmbeddedOptionsLoader.Resolve(options, ContentRoot)).Message;
    }

    private static OrdoMemberOptions LoadAndValidateOptions(params (string Key, string? Value)[] values) =>
        EmbeddedOptionsLoader.Resolve(EmbeddedOptionsLoader.Read(CreateOrdoConfigSection(values)), ContentRoot);

    private static IConfigurationSection CreateOrdoConfigSection(params (string Key, string? Value)[] values) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(values.Select(value => KeyValuePair.Create($"Ordo:{value.Key}", value.Value)))
            .Build()
            .GetSection("Ordo");
}

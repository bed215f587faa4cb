using Microsoft.Extensions.Logging;
using Ordo.Server.Options;

namespace Ordo.Server.Tests.Options;

public sealed class ServerConfigurationTests : IDisposable
{
    private const string MembersJson = """
        "cluster":{"members":[
          {"id":1,"address":"127.0.0.1","apiPort":7410,"peerPort":7412,"data":"member-1"},
          {"id":2,"address":"127.0.0.1","apiPort":7420,"peerPort":7422,"data":"member-2"}]}
        """;

    private readonly TemporaryFolder _temporaryFolder = new();

    public void Dispose() => _temporaryFolder.Dispose();

    [Theory]
    [InlineData("billing/x/", true)]
    [InlineData("members/", true)]
    [InlineData("billing/log/", false)]
    [InlineData("billing/covered/1/", false)]
    public void Etcd_prefix_must_not_lie_in_a_key_range_of_another_cluster(string prefix, bool isValid) =>
        Assert.Equal(isValid, new EtcdKeyPrefixAttribute().IsValid(prefix));

    [Fact]
    public void Unset_settings_have_their_defaults()
    {
        var options = WriteAndReadConfiguration(CreateConfigFileJson(""), ("member", "2")).ToOptions();
        Assert.Equal(
            (2, 7420, 7422),
            (options.MemberId, options.SelfMemberEntry.ApiPort, options.SelfMemberEntry.PeerPort)
        );
        Assert.Equal(_temporaryFolder["member-2"], options.DataDirectory);
        var defaults = new OrdoMemberOptions
        {
            MemberId = 2,
            Members = options.Members,
            DataDirectory = options.DataDirectory,
        };
        Assert.Equal(defaults, options);
    }

    [Theory]
    [InlineData("0", 7411)]
    [InlineData("2181", 2181)]
    public void ZooKeeper_port_is_optional_and_the_setting_overrides_only_the_own_entry(string setting, int expected)
    {
        var configuration = WriteAndReadConfiguration(
            CreateConfigFileJson(""),
            ("member", "1"),
            ("cluster:members:0:zookeeperPort", "7411"),
            ("zookeeper:port", setting)
        );
        Assert.Equal([expected, 0], configuration.ToOptions().Members.Select(member => member.ZooKeeperPort));
    }

    [Fact]
    public void Reads_settings_from_the_file()
    {
        var options = WriteAndReadConfiguration(
                CreateConfigFileJson(
                    """
                    "member":1, "data":"elsewhere", "insecure":true, "listen":"*",
                    "election":{"timeoutMin":"1s","timeoutMax":"2s","heartbeatInterval":"100ms"},
                    "storage":{"snapshotIntervalBytes":1000000,"segmentBytes":33554432},
                    "requests":{"deadline":"1500ms","maxPending":20,"maxConnections":50},
                    "tls":{"certificate":"own.pem","key":"/keys/own.key"},
                    "log":{"level":"debug"},
                    """
                )
            )
            .ToOptions();
        var expected = new OrdoMemberOptions
        {
            MemberId = 1,
            Members = options.Members,
            DataDirectory = Path.GetFullPath("elsewhere"),
            AllowsInsecureInitialization = true,
            ListenAddress = "*",
            ElectionTimeoutMin = TimeSpan.FromSeconds(1),
            ElectionTimeoutMax = TimeSpan.FromSeconds(2),
            HeartbeatInterval = TimeSpan.FromMilliseconds(100),
            SnapshotIntervalBytes = 1_000_000,
            SegmentBytes = 33_554_432,
            RequestDeadline = TimeSpan.FromMilliseconds(1500),
            MaxPendingRequests = 20,
            MaxConnections = 50,
            TlsFiles = new TlsFilePaths(Path.GetFullPath("own.pem"), "/keys/own.key", ""),
            LogLevel = LogLevel.Debug,
        };
        Assert.Equal(expected, options);
    }

    [Fact]
    public void Command_line_overrides_the_file_and_each_value_reports_its_source()
    {
        var configuration = WriteAndReadConfiguration(
            CreateConfigFileJson(""" "election":{"timeoutMin":"400ms","heartbeatInterval":"60ms"},"""),
            ("member", "2"),
            ("election:timeoutMin", "500ms")
        );
        Assert.Equal(TimeSpan.FromMilliseconds(500), configuration.ToOptions().ElectionTimeoutMin);
        var values = configuration.GetEffectiveSettings().ToDictionary(value => value.Key);
        Assert.Equal(
            new EffectiveSetting("election:timeoutMin", "500ms", "command line"),
            values["election:timeoutMin"]
        );
        Assert.Equal(
            new EffectiveSetting("election:heartbeatInterval", "60ms", "file"),
            values["election:heartbeatInterval"]
        );
        Assert.Equal(new EffectiveSetting("election:timeoutMax", "600ms", "default"), values["election:timeoutMax"]);
        Assert.Equal(new EffectiveSetting("listen", "127.0.0.1", "list of members"), values["listen"]);
        Assert.Equal(new EffectiveSetting("tls:certificate", "", "default"), values["tls:certificate"]);
        Assert.Equal(new EffectiveSetting("data", _temporaryFolder["member-2"], "list of members"), values["data"]);
        Assert.Equal(
            new EffectiveSetting("cluster:members:1:apiPort", "7420", "file"),
            values["cluster:members:1:apiPort"]
        );
    }

    [Theory]
    [InlineData("member", "3", "member is '3' (command line); allowed: one of 1, 2.")]
    [InlineData("member", "x", "member is 'x' (command line); allowed: 0 to 255 (the ID of one of the members).")]
    [InlineData("insecure", "yes", "insecure is 'yes' (command line); allowed: true, false.")]
    [InlineData(
        "election:timeoutMin",
        "500",
        "election:timeoutMin is '500' (command line); allowed: 20ms to 1m (a number with a unit)."
    )]
    [InlineData(
        "election:timeoutMin",
        "0.01s",
        "election:timeoutMin is '0.01s' (command line); allowed: 20ms to 1m (a number with a unit)."
    )]
    [InlineData(
        "election:timeoutMax",
        "250ms",
        "election:timeoutMax is '250ms' (command line); allowed: at least election:timeoutMin, 300ms."
    )]
    [InlineData(
        "election:heartbeatInterval",
        "151ms",
        "election:heartbeatInterval is '151ms' (command line); allowed: at most half of election:timeoutMin, 300ms."
    )]
    [InlineData(
        "storage:segmentBytes",
        "9437185",
        "storage:segmentBytes is '9437185' (command line); allowed: 9437184 to 268435456 bytes, a multiple of 8."
    )]
    [InlineData(
        "tls:certificate",
        "own.pem",
        "tls:key is not set; allowed: a PEM file, because tls:certificate is set."
    )]
    [InlineData("tls:key", "own.key", "tls:certificate is not set; allowed: a PEM file, because tls:key is set.")]
    [InlineData(
        "log:level",
        "loud",
        "log:level is 'loud' (command line); allowed: Trace, Debug, Information, Warning, Error, None."
    )]
    [InlineData(
        "cluster:members:0:apiPort",
        "0",
        "cluster:members:0:apiPort is '0' (command line); allowed: a port from 1 to 65535."
    )]
    [InlineData(
        "cluster:members:0:id",
        "256",
        "cluster:members:0:id is '256' (command line); allowed: a number from 1 to 255."
    )]
    [InlineData(
        "cluster:members:0:address",
        " ",
        "cluster:members:0:address is ' ' (command line); allowed: a host name or an IP address."
    )]
    [InlineData(
        "cluster:members:1:id",
        "1",
        "cluster:members is 'a list with ID 1 twice' (command line); allowed: each ID once."
    )]
    [InlineData(
        "cluster:members:1:peerPort",
        "7410",
        "cluster:members is 'a list with 127.0.0.1:7410 twice' (command line); allowed: a different combination of "
            + "address and port for every endpoint."
    )]
    [InlineData(
        "zookeeper:port",
        "7412",
        "cluster:members is 'a list with 127.0.0.1:7412 twice' (file); allowed: a different combination of "
            + "address and port for every endpoint."
    )]
    [InlineData(
        "zookeeper:super",
        "secret",
        "zookeeper:super is '(set, and not shown)' (command line); allowed: name:password."
    )]
    [InlineData(
        "zookeeper:fourLetterCommands",
        "ruok,mnrt",
        "zookeeper:fourLetterCommands is 'ruok,mnrt' (command line); allowed: a list of conf, cons, crst, dirs, "
            + "dump, envi, isro, mntr, ruok, srst, srvr, stat, wchc, wchp, wchs or *."
    )]
    public void Invalid_value_error_names_the_key_source_and_allowed_values(string key, string value, string message)
    {
        (string, string)[] commandLine = key == "member" ? [(key, value)] : [("member", "1"), (key, value)];
        Assert.Equal(
            message,
            Assert
                .Throws<ConfigurationException>(() =>
                    WriteAndReadConfiguration(CreateConfigFileJson(""), commandLine).ToOptions()
                )
                .Message
        );
    }

    [Theory]
    [InlineData("electoin:timeoutMin", "Did you mean election:timeoutMin? ")]
    [InlineData("TLS:CERTIFICAT", "Did you mean tls:certificate? ")]
    [InlineData("cluster:members:0:port", "Did you mean cluster:members:0:apiPort? ")]
    [InlineData("cluster:size", "Did you mean cluster:name? ")]
    [InlineData("etcd:prefix:0", "")]
    [InlineData("etcd:servers:first", "Did you mean etcd:servers? ")]
    [InlineData("color", "")]
    public void Rejects_an_unknown_key_and_suggests_a_similar_one(string key, string suggestion)
    {
        var failure = Assert.Throws<ConfigurationException>(() =>
            WriteAndReadConfiguration(CreateConfigFileJson(""), ("member", "1"), (key, "1"))
        );
        Assert.Equal(
            $"{key} (command line) is not a setting. {suggestion}The configuration reference lists all settings.",
            failure.Message
        );
    }

    [Fact]
    public void Rejects_a_member_with_a_missing_field()
    {
        var failure = Assert.Throws<ConfigurationException>(() =>
            WriteAndReadConfiguration(
                """{"cluster":{"members":[{"id":1,"address":"::1","apiPort":7410,"peerPort":7412}]}}"""
            )
        );
        Assert.Equal("cluster:members:0:data is not set; allowed: a directory.", failure.Message);
    }

    [Fact]
    public void Rejects_a_configuration_without_members()
    {
        var failure = Assert.Throws<ConfigurationException>(() =>
            ServerConfiguration.Read(path: null, [new("member", "1")])
        );
        Assert.Equal(
            "cluster:members is not set; allowed: 1 to 255 members, each with id, address, apiPort, peerPort and data.",
            failure.Message
        );
    }

    [Fact]
    public void Requires_a_member_ID()
    {
        var failure = Assert.Throws<ConfigurationException>(() =>
            WriteAndReadConfiguration(CreateConfigFileJson("")).ToOptions()
        );
        Assert.Equal("No member was specified. Use --member with one of 1, 2.", failure.Message);
    }

    [Fact]
    public void Duplicate_member_ID_error_names_the_file_as_its_source()
    {
        var failure = Assert.Throws<ConfigurationException>(() =>
            WriteAndReadConfiguration(
                CreateConfigFileJson("").Replace("\"id\":2", "\"id\":1", StringComparison.Ordinal),
                ("member", "1")
            )
        );
        Assert.Equal("cluster:members is 'a list with ID 1 twice' (file); allowed: each ID once.", failure.Message);
    }

    [Fact]
    public void Rejects_a_directory_as_the_configuration_file()
    {
        var failure = Assert.Throws<ConfigurationException>(() => ServerConfiguration.Read(_temporaryFolder.Path, []));
        Assert.EndsWith(
            "is a directory. Specify a file, such as " + _temporaryFolder["ordo.json"] + ".",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Missing_or_malformed_file_gives_a_one_line_error()
    {
        var missing = Assert.Throws<ConfigurationException>(() =>
            ServerConfiguration.Read(_temporaryFolder["none.json"], [])
        );
        Assert.StartsWith(
            $"There is no file '{_temporaryFolder["none.json"]}'.",
            missing.Message,
            StringComparison.Ordinal
        );
        var malformed = Assert.Throws<ConfigurationException>(() => WriteAndReadConfiguration("{ not json"));
        Assert.StartsWith(
            $"'{_temporaryFolder["ordo.json"]}' cannot be read: ",
            malformed.Message,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain('\n', missing.Message + malformed.Message);
    }

    [Theory]
    [InlineData("{\n\"data\": \"/srv/café\"}", "Line 2: The text is not valid UTF-8.")]
    [InlineData("{\n\n not json}", "Line 3: ")]
    public void Error_in_the_file_names_its_line_counted_from_1(string text, string expected)
    {
        File.WriteAllText(_temporaryFolder["ordo.json"], text, System.Text.Encoding.Latin1);

        var failure = Assert.Throws<ConfigurationException>(() =>
            ServerConfiguration.Read(_temporaryFolder["ordo.json"], [])
        );

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("LineNumber", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Allows_comments_in_the_file()
    {
        Assert.Equal(
            1,
            WriteAndReadConfiguration(CreateConfigFileJson("// which servers\n"), ("member", "1")).ToOptions().MemberId
        );
    }

    [Theory]
    [InlineData("10.0.0.1:2379", "etcd:user")]
    [InlineData("https://etcd1:2379,http://etcd2:2379", "etcd:user")]
    [InlineData("etcd1:2379", "etcd:ca")]
    public void Credentials_for_a_remote_etcd_require_TLS_or_an_explicit_setting(string servers, string credential)
    {
        (string, string)[] values =
        [
            ("member", "1"),
            ("backend", "etcd"),
            ("etcd:servers", servers),
            (credential, "a:secret"),
        ];

        var error = Assert.Throws<ConfigurationException>(() =>
            WriteAndReadConfiguration(CreateConfigFileJson(""), values).ToOptions()
        );

        Assert.Contains("etcd:insecure", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
        Assert.True(
            WriteAndReadConfiguration(CreateConfigFileJson(""), [.. values, ("etcd:insecure", "true")])
                .ToOptions()
                .AllowsInsecureEtcd
        );
    }

    [Fact]
    public void One_https_address_requires_TLS_for_every_remote_etcd()
    {
        (string, string)[] values = [("member", "1"), ("backend", "etcd"), ("etcd:servers", "https://a:2379,b:2379")];

        var error = Assert.Throws<ConfigurationException>(() =>
            WriteAndReadConfiguration(CreateConfigFileJson(""), values).ToOptions()
        );

        Assert.Contains("etcd:insecure", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("::1")]
    [InlineData("[::1]")]
    public void IPv6_address_means_the_same_with_and_without_brackets(string address)
    {
        (string, string)[] values = [("member", "1"), ("cluster:members:0:address", address)];

        var member = WriteAndReadConfiguration(CreateConfigFileJson(""), values).ToOptions().SelfMemberEntry;

        Assert.Equal(("::1", "[::1]"), (member.Address, member.UrlHost));
        Assert.Equal("::1", new ClusterFileMember(1, address, 1, 2, "data").Address);
    }

    [Theory]
    [InlineData("https://etcd1:2379")]
    [InlineData("127.0.0.1:2379,localhost:2379,[::1]:2379")]
    public void The_etcd_password_may_be_sent_over_TLS_or_loopback(string servers)
    {
        (string, string)[] values =
        [
            ("member", "1"),
            ("backend", "etcd"),
            ("etcd:servers", servers),
            ("etcd:user", "a:b"),
        ];
        Assert.Equal(
            "a:b",
            WriteAndReadConfiguration(CreateConfigFileJson(""), values).ToOptions().EtcdOptions.UserAndPassword
        );
    }

    [Theory]
    [InlineData("access:adminToken")]
    [InlineData("access:admn")]
    [InlineData("etcd:user")]
    public void Errors_do_not_show_secrets(string key)
    {
        var error = Assert.Throws<ConfigurationException>(() =>
            WriteAndReadConfiguration(CreateConfigFileJson(""), (key, "hunter2"))
        );

        Assert.StartsWith(key, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("access:adminToken")]
    [InlineData("etcd:user")]
    public void Effective_settings_do_not_show_secrets(string key)
    {
        var configuration = WriteAndReadConfiguration(
            CreateConfigFileJson(""),
            ("member", "1"),
            (key, "a:secret-of-sufficient-length")
        );

        Assert.Contains(
            new EffectiveSetting(key, "(set, and not shown)", "command line"),
            configuration.GetEffectiveSettings()
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("-1")]
    [InlineData("-1s")]
    [InlineData("9223372036854775807d")]
    [InlineData("9223372036854775807")]
    public void Every_numeric_setting_rejects_an_extreme_value(string value)
    {
        var numericSettings = Settings
            .In(SettingScope.Standalone)
            .Where(setting => setting.Format(new OrdoMemberOptions()) is [>= '0' and <= '9', ..])
            .ToList();

        Assert.NotEmpty(numericSettings);
        Assert.All(numericSettings, setting =>
        {
            var error = Assert.Throws<ConfigurationException>(() =>
                WriteAndReadConfiguration(CreateConfigFileJson(""), (setting.Key, value))
            );
            Assert.StartsWith(
                $"{setting.Key} is '{value}' (command line); allowed: ",
                error.Message,
                StringComparison.Ordinal
            );
        });
    }

    [Fact]
    public void The_backend_name_is_case_insensitive()
    {
        var configuration = WriteAndReadConfiguration(
            CreateConfigFileJson(""),
            ("member", "1"),
            ("backend", "ETCD"),
            ("etcd:servers", "a:1, b:2")
        );

        Assert.Equal("etcd", configuration.ToOptions().LogBackendName);
        Assert.Equal(["a:1", "b:2"], configuration.ToOptions().EtcdOptions.Servers);
    }

    [Theory]
    [InlineData(null, new[] { "a", "b", "c" })]
    [InlineData("x, y", new[] { "x", "y" })]
    [InlineData("", new string[0])]
    public void Command_line_replaces_a_whole_array_of_the_file(string? value, string[] expected)
    {
        var configuration = WriteAndReadConfiguration(
            CreateConfigFileJson(""" "member":1,"http":{"allowedHosts":["a","b","c"]},"""),
            value is null ? [] : [("http:allowedHosts", value)]
        );

        Assert.Equal(expected, configuration.ToOptions().AllowedHosts);
    }

    [Fact]
    public void Empty_array_replaces_the_default_list()
    {
        var json = CreateConfigFileJson(""" "member":1,"zookeeper":{"fourLetterCommands":[]},""");

        Assert.Empty(WriteAndReadConfiguration(json).ToOptions().ZooKeeperFourLetterCommands);
    }

    private static string CreateConfigFileJson(string extraProperties) => "{" + extraProperties + MembersJson + "}";

    private ServerConfiguration WriteAndReadConfiguration(string json, params (string Key, string Value)[] commandLine)
    {
        File.WriteAllText(_temporaryFolder["ordo.json"], json);
        return ServerConfiguration.Read(
            _temporaryFolder["ordo.json"],
            commandLine.Select(pair => KeyValuePair.Create(pair.Key, (string?)pair.Value))
        );
    }
}

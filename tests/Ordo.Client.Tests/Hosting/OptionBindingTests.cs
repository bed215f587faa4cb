using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Ordo.Client.Hosting;

namespace Ordo.Client.Tests.Hosting;

/// <summary>The client binds each option by name, so a new option is easy to forget.</summary>
public sealed class OptionBindingTests
{
    private static readonly string[] CodeOnlyOptions =
    [
        nameof(OrdoClientOptions.TokenProvider),
        nameof(OrdoClientOptions.ClientCertificate),
        nameof(OrdoClientOptions.TrustedCertificates),
    ];

    internal static IEnumerable<PropertyInfo> ConfigurableOptions =>
        typeof(OrdoClientOptions).GetProperties().ExceptBy(CodeOnlyOptions, option => option.Name);

    [Fact]
    public void Every_configurable_option_is_bound()
    {
        foreach (var option in ConfigurableOptions)
        {
            var expected = new OrdoClientOptions();
            var value = GetOtherValue(option);
            option.SetValue(expected, value);
            var setting = value is List<string> list ? $"{option.Name}:0={list[0]}" : $"{option.Name}={value}";
            var configuration = new ConfigurationBuilder().AddCommandLine([$"Ordo:{setting}"]).Build();
            var actual = new OrdoClientOptions();

            new ClientConfiguration(serviceKey: null).Bind(configuration, actual);

            Assert.Equivalent(expected, actual, strict: true);
        }
    }

    [Fact]
    public void Bare_number_is_not_read_as_days()
    {
        var configuration = new ConfigurationBuilder().AddCommandLine(["Ordo:Timeout=5"]).Build();

        var failure = Assert.Throws<OptionsValidationException>(() =>
            new ClientConfiguration(serviceKey: null).Bind(configuration, new OrdoClientOptions())
        );

        Assert.StartsWith("Ordo:Timeout is '5'.", failure.Message, StringComparison.Ordinal);
    }

    private static object GetOtherValue(PropertyInfo option) =>
        option.GetValue(new OrdoClientOptions()) switch
        {
            bool flag => !flag,
            TimeSpan time => 2 * time,
            IList<string> => new List<string> { "member:7410" },
            null when option.PropertyType == typeof(Guid?) => Guid.AllBitsSet,
            _ => "text",
        };
}

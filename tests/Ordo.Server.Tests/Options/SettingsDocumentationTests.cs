using Ordo.Server.Options;

namespace Ordo.Server.Tests.Options;

/// <summary>
/// Tests that the page <c>docs/reference/configuration.md</c> lists every setting with its default and limits.
/// </summary>
public sealed class SettingsDocumentationTests
{
    public static TheoryData<string> Keys => [.. Settings.In(SettingScope.Standalone).Select(setting => setting.Key)];

    [Theory]
    [MemberData(nameof(Keys))]
    public void Every_setting_is_documented_with_its_default_and_allowed_values(string key)
    {
        var setting = Settings.Get(key);
        var row = Assert
            .Single(ReadConfigurationReference(), line => line.StartsWith($"| `{key}` |", StringComparison.Ordinal))
            .Replace("`", "", StringComparison.Ordinal);
        if (setting.Format(new OrdoMemberOptions()) is { Length: > 0 } and not "0" and var defaultValue)
        {
            Assert.Contains($"| {defaultValue} |", row, StringComparison.Ordinal);
            Assert.Contains(
                setting.AllowedValues.Split(' ') is [var min, "to", var max, ..]
                    ? $"{min} to {max}"
                    : setting.AllowedValues,
                row,
                StringComparison.Ordinal
            );
        }
    }

    private static string[] ReadConfigurationReference() =>
        File.ReadAllLines(Path.Combine(Repository.Root, "docs", "reference", "configuration.md"));
}

using Ordo.Server.Options;

namespace Ordo.Server.Tests.Options;

/// <summary>docs/OPERATIONS.md says of every setting what the program does.</summary>
public sealed class SettingsDocumentationTests
{
    public static TheoryData<string> SettingKeys =>
        [.. SettingDefinitions.ForStandaloneServer.Select(setting => setting.Key)];

    [Theory]
    [MemberData(nameof(SettingKeys))]
    public void Every_setting_is_documented_with_its_default_and_allowed_values(string key)
    {
        var setting = SettingDefinitions.ForStandaloneServer.Single(setting => setting.Key == key);
        var row = Assert
            .Single(ReadOperationsGuide(), line => line.StartsWith($"| `{key}` |", StringComparison.Ordinal))
            .Replace("`", "", StringComparison.Ordinal);
        if (
            setting.GetValue(new OrdoMemberOptions { Bootstrap = false })
            is { Length: > 0 }
                and not "0"
                and var defaultValue
        )
        {
            Assert.Contains($"| {defaultValue} |", row, StringComparison.Ordinal);
            Assert.Contains(
                setting.AllowedValuesText.Split(' ') is [var min, "to", var max, ..]
                    ? $"{min} to {max}"
                    : setting.AllowedValuesText,
                row,
                StringComparison.Ordinal
            );
        }
    }

    private static string[] ReadOperationsGuide() =>
        File.ReadAllLines(Path.Combine(Repository.Root, "docs", "OPERATIONS.md"));
}

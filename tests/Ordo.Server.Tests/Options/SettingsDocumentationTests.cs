using Ordo.Server.Options;

namespace Ordo.Server.Tests.Options;

public sealed class SettingsDocumentationTests
{
    [Fact]
    public void Settings_reference_is_up_to_date()
    {
        var comments = new XmlDocumentation(typeof(OrdoMemberOptions).Assembly);
        var rows = Settings.In(SettingScope.Standalone).Select(CreateRow);
        GeneratedFile.AssertSectionUpToDate(
            "docs/reference/configuration.md",
            GeneratedFile.FormatTable(["Key", "Default", "Allowed", "Description"], rows)
        );

        string[] CreateRow(Setting<OrdoMemberOptions> setting) =>
            [
                $"`{setting.Key}`",
                setting.Format(new OrdoMemberOptions()) is { Length: > 0 } value ? $"`{value}`" : "",
                GeneratedFile.Escape(setting.AllowedValues),
                comments
                    .GetMarkdown(setting.Property, "summary")
                    .Replace($" (`{setting.Key}`)", "", StringComparison.Ordinal),
            ];
    }
}

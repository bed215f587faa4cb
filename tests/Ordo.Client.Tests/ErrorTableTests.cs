using Ordo.Protocol;

namespace Ordo.Client.Tests;

public sealed class ErrorTableTests
{
    [Fact]
    public void Every_error_code_has_its_own_wire_code() => Assert.All(Enum.GetValues<OrdoErrorCode>(), code =>
        {
            Assert.True(ErrorTable.TryParse(ErrorTable.Get(code).WireCode, out var parsed));
            Assert.Equal(code, parsed);
        });

    [Fact]
    public void Error_reference_is_up_to_date()
    {
        var comments = new XmlDocumentation(typeof(OrdoErrorCode).Assembly);
        var rows = Enum.GetValues<OrdoErrorCode>().Select(CreateRow);
        GeneratedFile.AssertSectionUpToDate(
            "docs/reference/errors.md",
            GeneratedFile.FormatTable(["Code", "HTTP", "gRPC", ".NET", "Cause", "Remedy"], rows)
        );

        string[] CreateRow(OrdoErrorCode code)
        {
            var error = ErrorTable.Get(code);
            var member = typeof(OrdoErrorCode).GetField($"{code}")!;
            return
            [
                $"`{error.WireCode}`",
                $"{error.HttpStatus}",
                $"`{error.GrpcStatus}`",
                $"`{code}`",
                comments.GetMarkdown(member, "summary"),
                comments.GetMarkdown(member, "remarks"),
            ];
        }
    }
}

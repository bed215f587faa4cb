namespace Ordo.CommandLine.Tests.Output;

/// <summary>Tests the table format that is used when the output is not a terminal.</summary>
public sealed class TextTableTests
{
    [Fact]
    public void Plain_output_pads_columns_and_trims_trailing_spaces()
    {
        var table = new TextTable("Member", "Role");
        table.AddRow("1", "follower");
        table.AddRow("12345678", "");
        using var output = new StringWriter { NewLine = "\n" };
        table.WritePlain(output);
        Assert.Equal("Member    Role\n1         follower\n12345678\n", output.ToString());
    }
}

using System.CommandLine;

namespace Ordo.CommandLine.Tests.Commands;

/// <summary>Tests the accepted values and the error messages of the shared options.</summary>
public sealed class CliOptionsTests
{
    private readonly Option<long?> _numberOption = CliOptions.IntegerOption("--count", "How many.", 1, 100);
    private readonly Option<long?> _unboundedNumberOption = CliOptions.IntegerOption(
        "--start",
        "The first.",
        0,
        long.MaxValue
    );
    private readonly Option<TimeSpan?> _secondsOption = CliOptions.SecondsOption("--seconds", "How long.", 0.5, 60);
    private readonly Option<string?> _validatedShellNameOption = new("--shell")
    {
        CustomParser = CliOptions.CreateValidatingParser(name =>
            name == "bash" ? null : $"The shell must be bash, not '{name}'"
        ),
    };

    [Theory]
    [InlineData("1", 1L)]
    [InlineData("100", 100L)]
    public void Accepts_a_number_in_range(string text, long expected)
    {
        Assert.Equal(expected, Parse("--count", text).GetValue(_numberOption));
    }

    [Theory]
    [InlineData("0")]
    [InlineData("101")]
    [InlineData("-1")]
    [InlineData("1.5")]
    [InlineData("1,000")]
    [InlineData("many")]
    [InlineData("99999999999999999999")]
    public void Rejects_an_invalid_number_and_states_the_range(string text)
    {
        Assert.Equal($"--count must be 1 to 100, not '{text}'", Assert.Single(Parse("--count", text).Errors).Message);
    }

    [Fact]
    public void Error_for_an_unbounded_range_states_only_the_minimum() =>
        Assert.Equal("--start must be 0 or more, not '-1'", Assert.Single(Parse("--start", "-1").Errors).Message);

    [Theory]
    [InlineData("0.5", 500)]
    [InlineData("60", 60_000)]
    public void Parses_a_duration_in_seconds(string text, int milliseconds)
    {
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), Parse("--seconds", text).GetValue(_secondsOption));
    }

    [Theory]
    [InlineData("0.4")]
    [InlineData("61")]
    [InlineData("NaN")]
    [InlineData("1e1")]
    [InlineData("0,5")]
    public void Rejects_an_out_of_range_or_malformed_duration(string text)
    {
        Assert.Equal(
            $"--seconds must be 0.5 to 60 seconds, not '{text}'",
            Assert.Single(Parse("--seconds", text).Errors).Message
        );
    }

    [Fact]
    public void Omitted_options_are_null()
    {
        var parseResult = Parse();
        Assert.Empty(parseResult.Errors);
        Assert.Null(parseResult.GetValue(_numberOption));
        Assert.Null(parseResult.GetValue(_secondsOption));
    }

    [Fact]
    public void Rejects_an_invalid_value_with_the_validator_message()
    {
        Assert.Equal("bash", Parse("--shell", "bash").GetValue(_validatedShellNameOption));
        Assert.Equal("The shell must be bash, not 'fish'", Assert.Single(Parse("--shell", "fish").Errors).Message);
    }

    private ParseResult Parse(params string[] arguments) =>
        new CliCommand("try", "Tries.")
        {
            _numberOption,
            _unboundedNumberOption,
            _secondsOption,
            _validatedShellNameOption,
        }.Parse(arguments);
}

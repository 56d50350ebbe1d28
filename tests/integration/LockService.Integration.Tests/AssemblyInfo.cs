using Xunit;

[assembly: Trait("Category", "Integration")]

/** Reads the argument names of Slack's API methods from the type declarations of Slack's official client. */
import ts from 'typescript';

export function slackArguments(): (method: string) => readonly string[] {
  const file = require.resolve('@slack/web-api').replace('index.js', 'types/request/index.d.ts');
  const program = ts.createProgram([file], { types: [], lib: ['lib.es5.d.ts'] });
  const checker = program.getTypeChecker();
  const all = checker.getExportsOfModule(
    checker.getSymbolAtLocation(program.getSourceFile(file) as ts.Node) as ts.Symbol,
  );
  return (method) => {
    const symbol = all.find(
      ({ name }) => name.toLowerCase() === `${method.replaceAll('.', '')}arguments`.toLowerCase(),
    );
    const type = checker.getDeclaredTypeOfSymbol(checker.getAliasedSymbol(symbol as ts.Symbol));
    return (type.isUnion() ? type.types : [type]).flatMap((one) => one.getProperties().map(({ name }) => name));
  };
}

git -C "$REPOSITORY" ls-files -z | tar -C "$REPOSITORY" --null --files-from - --ignore-failed-read -c | tar -x --one-top-level=clone
cd clone || exit
LC_ALL=C GIT_CEILING_DIRECTORIES=${PWD%/*} fails_with 'not a git repository' deploy/set-repository.sh https://github.com/Acme/locks
git init --quiet
git add --all

owner=Acme
deploy/set-repository.sh "https://github.com/$owner/locks.git"
grep -F "<RepositoryUrl>https://github.com/$owner/locks</RepositoryUrl>" Directory.Build.props
grep -Fx "module github.com/$owner/locks/clients/go" clients/go/go.mod
grep -F "<groupId>io.github.${owner,,}</groupId>" clients/java/pom.xml
[[ -z $(git grep -E 'example[.]com/lockservice|com[.]example[.]lockservice') ]]

color: red
users: [ann, bob]
